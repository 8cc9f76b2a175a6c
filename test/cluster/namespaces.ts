/**
 * A network whose links can be bad: each host has a network namespace, and a bridge in one more joins
 * them. It needs root, `ip`, `tc` and `iptables`. The test's own process cannot reach these hosts.
 */
import { execFile, execFileSync } from 'node:child_process';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { promisify } from 'node:util';
import { endLater } from '../processes/leftovers.ts';
import type { Host, Network } from './network.ts';

interface Joined extends Required<Host> {
  /** Its end of the link at the bridge. */
  readonly device: string;
}

let networkCount = 0;

export class Namespaces implements Network {
  readonly #prefix = `gantry-${process.pid}-${networkCount++}`;
  readonly #hub = `${this.#prefix}-hub`;
  readonly #hosts = new Map<string, Joined>();
  readonly #made: string[] = [];
  /** The rules of the packet filter of each receiver. */
  readonly #rules = new Map<Joined, string[]>();
  readonly #limited = new Set<Joined>();
  readonly #done = endLater(() => this.#remove());
  #filtering: Promise<unknown> | undefined;

  /** Why this user cannot make them, with all that the faults need. */
  static async findObstacle(): Promise<string | undefined> {
    try {
      using network = new Namespaces();
      await network.lose('a', 'b', 0.5);
      network.limit('a', 1000);
      return undefined;
    } catch (error) {
      return String(error);
    }
  }

  host(name: string): Joined {
    return this.#hosts.getOrInsertComputed(name, () => this.#join(name));
  }

  /**
   * From now on connections to this host lead to one of the others by chance, whether it lives or
   * not, as those to a Service of Kubernetes do.
   */
  balance(name: string, port: number, others: readonly string[], otherPort: number): void {
    const inside = `ip netns exec ${this.host(name).namespace}`;
    run(`${inside} sysctl -q -w net.ipv4.ip_forward=1`);
    for (const [index, other] of others.entries()) {
      const chance = `-m statistic --mode random --probability ${1 / (others.length - index)}`;
      const target = `-j DNAT --to-destination ${this.host(other).address}:${otherPort}`;
      run(`${inside} iptables -w -t nat -A PREROUTING -p tcp --dport ${port} ${chance} ${target}`);
    }
    // Answers come back the same way.
    run(`${inside} iptables -w -t nat -A POSTROUTING -j MASQUERADE`);
  }

  /** From now on this share of the packets is lost. Losses of one turn begin at nearly one moment. */
  async lose(from: string, to: string, share: number): Promise<void> {
    const random = share === 1 ? '' : ` -m statistic --mode random --probability ${share}`;
    const rule = `-A INPUT -s ${this.host(from).address}${random} -j DROP`;
    this.#rules.getOrInsert(this.host(to), []).push(rule);
    this.#filtering ??= nextTurn().then(() => {
      this.#filtering = undefined;
      return Promise.all(Array.from(this.#rules, ([host, rules]) => filter(host, rules)));
    });
    await this.#filtering;
  }

  /** From now on the link of this host carries so much in each direction. */
  limit(name: string, kilobits: number): void {
    const host = this.host(name);
    const rate = `root tbf rate ${kilobits}kbit burst 16kb latency 1s`;
    run(`tc -n ${host.namespace} qdisc add dev eth0 ${rate}`);
    run(`tc -n ${this.#hub} qdisc add dev ${host.device} ${rate}`);
    this.#limited.add(host);
  }

  /** Ends all faults. */
  async mend(): Promise<void> {
    await Promise.all(Array.from(this.#rules.keys(), (host) => filter(host, [])));
    for (const { namespace, device } of this.#limited) {
      run(`tc -n ${namespace} qdisc del dev eth0 root`);
      run(`tc -n ${this.#hub} qdisc del dev ${device} root`);
    }
    this.#rules.clear();
    this.#limited.clear();
  }

  [Symbol.dispose](): void {
    this.#done();
    this.#remove();
  }

  #join(name: string): Joined {
    const hub = this.#hub;
    if (this.#made.length === 0) {
      this.#add(hub);
      run(`ip -n ${hub} link add bridge type bridge`);
      run(`ip -n ${hub} link set bridge up`);
    }
    const number = this.#hosts.size + 1;
    const namespace = `${this.#prefix}-${name}`;
    const device = `host${number}`;
    const address = `10.77.9.${number}`;
    this.#add(namespace);
    run(`ip -n ${hub} link add name ${device} type veth peer name eth0 netns ${namespace}`);
    run(`ip -n ${hub} link set dev ${device} master bridge up`);
    run(`ip -n ${namespace} addr add ${address}/24 dev eth0`);
    run(`ip -n ${namespace} link set eth0 up`);
    return { address, namespace, device };
  }

  #add(namespace: string): void {
    run(`ip netns add ${namespace}`);
    this.#made.push(namespace);
    run(`ip -n ${namespace} link set lo up`);
  }

  #remove(): void {
    for (const namespace of this.#made.splice(0)) run(`ip netns del ${namespace}`);
  }
}

function run(command: string): void {
  const [program = '', ...rest] = command.split(' ');
  execFileSync(program, rest, { stdio: ['ignore', 'ignore', 'pipe'] });
}

/** Replaces all rules of the packet filter of a host in one step. */
async function filter({ namespace }: Joined, rules: readonly string[]): Promise<void> {
  const done = promisify(execFile)('ip', ['netns', 'exec', namespace, 'iptables-restore', '-w']);
  done.child.stdin?.end(['*filter', ...rules, 'COMMIT', ''].join('\n'));
  await done;
}
