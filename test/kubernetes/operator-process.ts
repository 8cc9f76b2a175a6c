/** `gantry operator` as a process in a test, which can kill it, restart it and read its metrics. */
import { gantry } from '../processes/gantry.ts';
import type { Running } from '../processes/running.ts';

export class OperatorProcess implements AsyncDisposable {
  readonly #args: readonly string[];
  readonly #env: Readonly<Record<string, string>>;
  #process: Running;
  #management = '';

  private constructor(
    kubeconfig: string,
    options: Readonly<Record<string, string | number>>,
    env: Readonly<Record<string, string>>,
  ) {
    this.#env = env;
    const given = { kubeconfig, managementAddress: '127.0.0.1', managementPort: 0, ...options };
    this.#args = Object.entries(given).map(([name, value]) => `${name}=${value}`);
    this.#process = this.#run();
  }

  /** Resolves once the management port is open. The operator may not have read all objects yet. */
  static async start(
    kubeconfig: string,
    options: Readonly<Record<string, string | number>> = {},
    env: Readonly<Record<string, string>> = {},
  ): Promise<OperatorProcess> {
    const operator = new OperatorProcess(kubeconfig, options, env);
    await operator.#started();
    return operator;
  }

  get pid(): number {
    return this.#process.pid;
  }

  /** host:port of its management port. */
  get management(): string {
    return this.#management;
  }

  get output(): string {
    return this.#process.output;
  }

  get isRunning(): boolean {
    return this.#process.exit === undefined;
  }

  async kill(): Promise<void> {
    await this.#process.stop('SIGKILL');
  }

  /** Ends the operator cleanly: it finishes its reconciles and releases the lease. */
  async stop(): Promise<void> {
    await this.#process.stop('SIGTERM');
  }

  /** Ends the operator cleanly if it is still running, and starts another one. */
  async restart(): Promise<void> {
    await this.stop();
    this.#process = this.#run();
    await this.#started();
  }

  async isReady(): Promise<boolean> {
    const answer = await fetch(`http://${this.#management}/readyz`);
    return answer.status === 200;
  }

  /** The sum of all samples of a metric with these labels; 0 if there are none. */
  async metric(name: string, labels: Readonly<Record<string, string>> = {}): Promise<number> {
    const answer = await fetch(`http://${this.#management}/metrics`);
    const samples = (await answer.text()).split('\n').filter((line) => {
      const [sample = ''] = line.split(' ', 1);
      const wanted = Object.entries(labels).every(([key, value]) => {
        return sample.includes(`${key}="${value}"`);
      });
      return wanted && (sample === name || sample.startsWith(`${name}{`));
    });
    return samples.reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' '))), 0);
  }

  async isLeading(): Promise<boolean> {
    return (await this.metric('gantry_operator_leading')) === 1;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  #run(): Running {
    return gantry(['operator', ...this.#args], { env: this.#env });
  }

  async #started(): Promise<void> {
    const [, address = ''] = await this.#process.seen(/"management":"([\d.:]+)"/);
    this.#management = address;
  }
}
