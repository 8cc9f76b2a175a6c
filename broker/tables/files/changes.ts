/** Tells the metadata journal of a changed entry. A change that is not urgent may wait for a batch. */
export class Changes {
  readonly listeners: ((key: string, isUrgent: boolean) => void)[] = [];
  /** How many changes were noted. */
  count = 0;
  #unsaved: Set<string> | undefined;

  /** Call this for each entry that is added, changed or removed. */
  note(key: string, isUrgent = true): void {
    this.count++;
    this.#unsaved?.add(key);
    for (const listener of this.listeners) listener(key, isUrgent);
  }

  /** The keys that changed since the last call. Keys are kept only after the first call. */
  takeUnsaved(): string[] {
    const keys = [...(this.#unsaved ?? [])];
    this.#unsaved = new Set();
    return keys;
  }
}
