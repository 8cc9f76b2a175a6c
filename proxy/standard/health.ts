/** `grpc.health.v1`, by which load balancers and probes find out whether a proxy is ready. */
import { type Call, GRPC_STATUS, type Method } from '../../network/grpc/mod.ts';
import { respond, SERVICE_NAME } from '../api/calls.ts';
import { int, message, text } from '../api/protobuf.ts';
import { standardMethod } from './methods.ts';

export const HEALTH_NAME = 'grpc.health.v1.Health';

const STATUS = { SERVING: 1, NOT_SERVING: 2, SERVICE_UNKNOWN: 3 };
const codecs = {
  request: message({ service: [1, text] }),
  response: message({ status: [1, int] }),
};

export const healthCalls = { Check: codecs, Watch: { ...codecs, streams: 'responses' } } as const;

export class Health {
  readonly methods: ReadonlyMap<string, Method> = new Map([
    [
      `/${HEALTH_NAME}/Check`,
      standardMethod(healthCalls.Check, ({ service }, call) => this.#check(service, call)),
    ],
    [
      `/${HEALTH_NAME}/Watch`,
      standardMethod(healthCalls.Watch, ({ service }, call) => this.#watch(service, call)),
    ],
  ]);

  readonly #watches = new Map<Call, string>();
  #state: 'starting' | 'ready' | 'stopping' = 'starting';

  get isReady(): boolean {
    return this.#state === 'ready';
  }

  start(): void {
    if (this.#state === 'starting') this.#change('ready');
  }

  /** Ends all watches, because they would keep their connections open. */
  stop(): void {
    this.#change('stopping');
    for (const call of this.#watches.keys()) call.end();
    this.#watches.clear();
  }

  #change(state: 'ready' | 'stopping'): void {
    this.#state = state;
    for (const [call, service] of this.#watches) if (isKnown(service)) this.#report(service, call);
  }

  #check(service: string, call: Call): void {
    if (isKnown(service)) {
      this.#report(service, call);
      call.end();
    } else call.end(GRPC_STATUS.NOT_FOUND, `Expected no service name, or ${SERVICE_NAME}`);
  }

  #watch(service: string, call: Call): void {
    this.#report(service, call);
    if (this.#state === 'stopping') call.end();
    else this.#watches.set(call, service);
    call.onCancel = () => void this.#watches.delete(call);
  }

  #report(service: string, call: Call): void {
    const status = this.isReady ? STATUS.SERVING : STATUS.NOT_SERVING;
    respond(call, codecs.response, { status: isKnown(service) ? status : STATUS.SERVICE_UNKNOWN });
  }
}

function isKnown(service: string): boolean {
  return service === '' || service === SERVICE_NAME;
}
