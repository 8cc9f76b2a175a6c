/** An administrator, producers and consumers whose every answer is checked: `models-program.ts`. */
import { fileURLToPath } from 'node:url';
import type { ProcessCluster } from '../cluster/process-cluster.ts';
import { addressesOf, CLIENTS } from '../cluster/running-cluster.ts';
import { Running } from '../processes/running.ts';

const PROGRAM = fileURLToPath(new URL('models-program.ts', import.meta.url));

export interface Counts {
  /** Acknowledged. */
  readonly messages: number;
  readonly changes: number;
  /** Messages whose acknowledged commit a new master did not have. */
  readonly consumedAgain: number;
  readonly delayedAgain: number;
  readonly timedAgain: number;
}

/** The broken promises, by kind. */
export interface Findings extends Counts {
  readonly lost: number;
  readonly skipped: number;
  /** Times that a group went back by more than its last 100 ms. */
  readonly rewound: number;
  readonly undone: number;
}

export class Models implements AsyncDisposable {
  readonly #program: Running;

  constructor(cluster: ProcessCluster, { forgetsLocks = false } = {}) {
    const options = forgetsLocks ? ['--forget-locks'] : [];
    const command = [process.execPath, PROGRAM, ...options, ...addressesOf(cluster, 'broker')];
    this.#program = new Running(command, { namespace: cluster.network.host(CLIENTS).namespace });
  }

  /** Waits until a message and a change are acknowledged. */
  async started(): Promise<void> {
    await this.#program.seen(/^started$/m);
  }

  async close(): Promise<Findings> {
    await this.#program.stop('SIGTERM', 120_000);
    const output = await this.#program.done();
    const [, counts = ''] = /^counts (.*)$/m.exec(output) ?? [];
    const complaints = output.match(/^complaint .*$/gm) ?? [];
    if (complaints.length > 0) console.log(complaints.slice(0, 20).join('\n'));
    const findings = { lost: 0, skipped: 0, rewound: 0, undone: 0 };
    for (const complaint of complaints) findings[kindOf(complaint)]++;
    return { ...(JSON.parse(counts) as Counts), ...findings };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program.stop('SIGKILL');
  }
}

function kindOf(complaint: string): 'lost' | 'skipped' | 'rewound' | 'undone' {
  if (complaint.includes('is lost')) return 'lost';
  if (complaint.includes('skip')) return 'skipped';
  return complaint.includes('goes back') ? 'rewound' : 'undone';
}
