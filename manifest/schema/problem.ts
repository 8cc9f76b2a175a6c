/** A problem in a manifest: its place, what is wrong, and what would be right. */
export interface Problem {
  /** `spec.brokerSets[0].replicas`; empty for the manifest as a whole. */
  readonly path: string;
  readonly message: string;
  /** Whether the key is wrong, rather than its value. */
  readonly atKey?: boolean;
  /** Whether the field is valid and only not implemented yet. */
  readonly isUnimplemented?: boolean;
}
