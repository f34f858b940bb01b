/** An object of Kubernetes' API. Only the fields that the conversion reads are typed. */
export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly [field: string]: unknown };
  readonly [field: string]: unknown;
}

/** A warning about a field that has no counterpart in Kubernetes or means something else there, with advice. */
export interface ConversionWarning {
  readonly app: string;
  /** Marathon's field, such as `constraints`. */
  readonly field: string;
  readonly text: string;
  /** The path in the first manifest at which the warning is written as a comment. */
  readonly at: readonly (string | number)[];
}

/** The result of converting one app or pod. */
export interface ConvertedApp {
  /** Marathon's id. */
  readonly id: string;
  /** The images of its containers. */
  readonly images: readonly string[];
  /** The workload comes first. */
  readonly manifests: readonly Manifest[];
  readonly remarks: readonly ConversionWarning[];
}

/** Records a warning about the definition that is being converted. `at` is the path for its comment in the manifest. */
export type ReportWarning = (field: string, text: string, ...at: readonly (string | number)[]) => void;

/** Paths in the workload's manifest, for positioning the comments of warnings. */
export const manifestPaths = {
  pod: ['spec', 'template', 'spec'],
  container: (index: number) => ['spec', 'template', 'spec', 'containers', index],
} as const;

/** The path at which Mesos mounts a task's sandbox in its container. */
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
