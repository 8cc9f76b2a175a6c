/**
 * Bounds how far one writer is ahead of the followers of a log, such as the disk or the replicas. All
 * writers wait in log order, so a writer with many waiting bytes would delay the others. Each writer's
 * bytes are counted in windows. After filling a window, the writer waits until the followers have
 * passed its previous window.
 */

/** Maximum wait. If the followers do not move for this long, they have failed or the log was cut. */
export const WINDOW_WAIT_MS_MAX = 1000;

export interface SharedLog {
  readonly end: () => number;
  readonly followers: readonly { readonly end: () => number; readonly windowBytes: number }[];
}

export class LogWindows {
  readonly #windows;
  #bytes = 0;

  constructor(log: SharedLog | undefined) {
    const start = { startBytes: 0, startOffset: 0, startMs: 0 };
    this.#windows = log?.followers.map((follower) => ({ log, follower, ...start })) ?? [];
  }

  add(bytes: number): void {
    if (bytes > 0) this.#bytes += bytes;
  }

  hasRoom(nowMs: number): boolean {
    for (const window of this.#windows) {
      const { log, follower, startBytes, startOffset, startMs } = window;
      if (this.#bytes - startBytes < follower.windowBytes) continue;
      if (follower.end() < startOffset && nowMs - startMs < WINDOW_WAIT_MS_MAX) return false;
      window.startBytes = this.#bytes;
      window.startOffset = log.end();
      window.startMs = nowMs;
    }
    return true;
  }
}
