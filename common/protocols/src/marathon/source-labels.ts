/** Labels that say which source an app was deployed from. */
export const sourceLabels = {
  /** The last commit that changed the source, with `-dirty.<content hash>` if the source differed from it. */
  commit: 'devcluster.commit',
  branch: 'devcluster.branch',
  /** When it was deployed, ISO 8601. */
  time: 'devcluster.time',
  /** When a pod was last restarted with the same source, ISO 8601. `time` can't say so, since it identifies that source. */
  restarted: 'devcluster.restarted',
  /** The folder of that commit, if the app runs files from it. */
  folder: 'devcluster.folder',
  /**
   * Identifies the content of that folder without the app's definition: `<content hash> <definition's path>`. It tells
   * `rollback` whether the code differs, which `commit` can't, since that changes with the definition too.
   */
  files: 'devcluster.files',
  /** Identifies that folder on this machine, with that content. Apps on a target don't have it. */
  checkout: 'devcluster.checkout',
  /** Identifies the content of the image that was built for it. */
  image: 'devcluster.image',
  /** Pins those images on this machine: `<name>=<id>` for each, with spaces between. Apps on a target don't have it. */
  imageIds: 'devcluster.image-ids',
  /** Where the values from the user's shell are inside of longer texts: a list of `[path, start, end]` in JSON. */
  shell: 'devcluster.shell',
  /** Where the values of `{{env.NAME}}` are, in the same form; `[]` says that there are none. Apps on a target don't have it. */
  env: 'devcluster.env',
} as const;

/** Finds the id to which the label `devcluster.image-ids` pins an image's name. */
export function findPinnedImageId(label: string | undefined, name: string): string | undefined {
  const pins = (label ?? '').split(' ').map((pin) => pin.split('='));
  return pins.find(([pinned, id = '']) => pinned === name && /^sha256:\w+$/.test(id))?.[1];
}
