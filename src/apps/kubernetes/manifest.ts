/** The objects of Kubernetes' API that definitions become, as far as their shape matters here. */
export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly [field: string]: unknown };
  readonly [field: string]: unknown;
}

/** What has no counterpart in Kubernetes, or means something else there, and what to do about it. */
interface Remark {
  readonly app: string;
  /** Marathon's field, such as `constraints`. */
  readonly field: string;
  readonly text: string;
}

/** A remark with the place in the first manifest where its comment stands. */
export interface PlacedRemark extends Remark {
  readonly at: readonly (string | number)[];
}

/** What an app or a pod becomes. */
export interface Converted {
  /** Marathon's id. */
  readonly id: string;
  /** Of its containers. */
  readonly images: readonly string[];
  /** The workload comes first. */
  readonly manifests: readonly Manifest[];
  readonly remarks: readonly PlacedRemark[];
}

/** Takes what has to be said about the definition that is being converted. */
export type Say = (field: string, text: string, ...at: readonly (string | number)[]) => void;

/** Where remarks stand in the first manifest. */
export const places = {
  pod: ['spec', 'template', 'spec'],
  container: (index: number) => ['spec', 'template', 'spec', 'containers', index],
} as const;

/** Where tasks in containers have their own folder. */
export const sandbox = '/mnt/mesos/sandbox';

/** A volume of a pod, or a template for the claims of a StatefulSet. */
export type Storage =
  | { readonly kind: 'volume'; readonly name: string; readonly source: Readonly<Record<string, unknown>> }
  | { readonly kind: 'claim'; readonly name: string; readonly size: number };

export interface Mount {
  readonly name: string;
  readonly mountPath: string;
  readonly subPath?: string;
  readonly readOnly?: true;
}
