/**
 * Where the servers of a cluster listen: each has an address of its own. With the right to make
 * network namespaces, each host has one, joined by a bridge in another, and links can be bad.
 */
import { execFileSync } from 'node:child_process';
import { endLater } from '../processes/leftovers.ts';

export interface Host {
  readonly name: string;
  readonly address: string;
  /** The network namespace in which its process runs; by default that of the test. */
  readonly namespace?: string;
}

export interface Network extends Disposable {
  find(name: string): Host;
}

/**
 * All on this machine's loopback interface, which needs no rights and has no faults. Tests that
 * run at the same time need different subnets.
 */
export function loopback(names: readonly string[], subnet = '127.77.9'): Network {
  return {
    find: (name) => ({ name, address: `${subnet}.${names.indexOf(name) + 1}` }),
    [Symbol.dispose]: () => undefined,
  };
}

const PREFIX = 'gantry-chaos-';
const HUB = `${PREFIX}hub`;

function run(command: string): void {
  const [program = '', ...rest] = command.split(' ');
  execFileSync(program, rest, { stdio: ['ignore', 'ignore', 'pipe'] });
}

export class Namespaces implements Network {
  readonly #names: readonly string[];
  readonly #made: string[] = [];
  readonly #done = endLater(() => this.#remove());

  constructor(names: readonly string[]) {
    this.#names = names;
    try {
      this.#add(HUB);
      run(`ip -n ${HUB} link add bridge type bridge`);
      run(`ip -n ${HUB} link set bridge up`);
      for (const name of names) this.#join(this.find(name));
    } catch (error) {
      this[Symbol.dispose]();
      throw error;
    }
  }

  /** Why this user cannot make them, with all that the faults need. */
  static findObstacle(): string | undefined {
    try {
      using network = new Namespaces(['a', 'b']);
      network.lose('a', 'b', 0.5);
      network.limit('a', 1000);
      return undefined;
    } catch (error) {
      return String(error);
    }
  }

  find(name: string): Host {
    const address = `10.77.9.${this.#names.indexOf(name) + 1}`;
    return { name, address, namespace: PREFIX + name };
  }

  /**
   * From now on connections to this host lead to one of the others by chance, whether it lives or
   * not, as those to a Service of Kubernetes do.
   */
  balance(name: string, port: number, others: readonly string[], otherPort: number): void {
    const inside = `ip netns exec ${PREFIX}${name}`;
    run(`${inside} sysctl -q -w net.ipv4.ip_forward=1`);
    for (const [index, other] of others.entries()) {
      const chance = `-m statistic --mode random --probability ${1 / (others.length - index)}`;
      const target = `-j DNAT --to-destination ${this.find(other).address}:${otherPort}`;
      run(`${inside} iptables -w -t nat -A PREROUTING -p tcp --dport ${port} ${chance} ${target}`);
    }
    // Answers come back the same way.
    run(`${inside} iptables -w -t nat -A POSTROUTING -j MASQUERADE`);
  }

  /** From now on this share of the packets from one host to the other is lost. */
  lose(from: string, to: string, share = 1): void {
    const random = share === 1 ? '' : ` -m statistic --mode random --probability ${share}`;
    const rule = `INPUT -s ${this.find(from).address}${random} -j DROP`;
    run(`ip netns exec ${PREFIX}${to} iptables -w -A ${rule}`);
  }

  /** From now on the link of this host carries so much in each direction. */
  limit(name: string, kilobits: number): void {
    const rate = `root tbf rate ${kilobits}kbit burst 16kb latency 1s`;
    run(`tc -n ${PREFIX}${name} qdisc add dev eth0 ${rate}`);
    run(`tc -n ${HUB} qdisc add dev ${name} ${rate}`);
  }

  /** Ends all faults. */
  mend(): void {
    for (const name of this.#names) {
      run(`ip netns exec ${PREFIX}${name} iptables -w -F`);
      for (const device of [
        `${PREFIX}${name} qdisc del dev eth0`,
        `${HUB} qdisc del dev ${name}`,
      ]) {
        try {
          run(`tc -n ${device} root`);
        } catch {
          // It had no limit.
        }
      }
    }
  }

  [Symbol.dispose](): void {
    this.#done();
    this.#remove();
  }

  #add(namespace: string): void {
    run(`ip netns add ${namespace}`);
    this.#made.push(namespace);
    run(`ip -n ${namespace} link set lo up`);
  }

  #join({ name, address, namespace = '' }: Host): void {
    this.#add(namespace);
    run(`ip -n ${HUB} link add name ${name} type veth peer name eth0 netns ${namespace}`);
    run(`ip -n ${HUB} link set dev ${name} master bridge up`);
    run(`ip -n ${namespace} addr add ${address}/24 dev eth0`);
    run(`ip -n ${namespace} link set eth0 up`);
  }

  #remove(): void {
    for (const namespace of this.#made.splice(0)) run(`ip netns del ${namespace}`);
  }
}
