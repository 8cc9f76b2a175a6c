/**
 * The way of a request to its handler. The columns of the request's row (`Handling`) say which steps it
 * takes. The way is put together once, so a request pays only for its own steps:
 *
 *     broker name → standby → steps of features → intercepts → safe answers → handler
 *
 * An earlier feature's step or intercept comes before a later one's.
 */

import type { FastHandler } from '../../network/remoting/mod.ts';
import {
  brokerRequests,
  EXACT_NAME_FIELD,
  Failure,
  JAVA,
  NODE_JS,
  versionName,
} from '../../protocol/mod.ts';
import { assert } from '../../runtime/mod.ts';
import { requireNoStandby } from '../storing/role.ts';
import type { AllHandlers, AnyHandler, AnyRequest, BrokerHandlers, Step } from './hooks.ts';
import type { Kernel } from './kernel.ts';
import { safeAnswers } from './safe-answers.ts';

type Table = typeof brokerRequests;
type Served = Map<keyof Table, AnyHandler>;

export function handlersOf(kernel: Kernel): BrokerHandlers {
  const { features } = kernel;
  const served: Served = new Map();
  for (const [name, handler] of features.all('handlers').flatMap(entriesOf)) {
    assert(!served.has(name), `one handler for ${name}`);
    served.set(name, handler);
  }
  addStep(served, safeAnswers(kernel));
  for (const intercept of features.all('intercept').toReversed()) {
    const next = Object.fromEntries(served) as BrokerHandlers as AllHandlers;
    for (const [name, handler] of entriesOf(intercept(next))) {
      assert(served.has(name), `a handler behind the intercept of ${name}`);
      served.set(name, handler);
    }
  }
  const steps = [brokerName(kernel), standby(kernel), ...features.all('step')];
  for (const step of steps.toReversed()) addStep(served, step);
  return Object.fromEntries(served) as BrokerHandlers;
}

/** By request code. */
export function fastHandlersOf({ features }: Kernel): Map<number, FastHandler> {
  const served = new Map<number, FastHandler>();
  for (const handlers of features.all('fastHandlers')) {
    for (const [name, handler] of Object.entries(handlers) as [keyof Table, FastHandler][]) {
      const { code, handling } = brokerRequests[name];
      assert(!served.has(code), `one fast handler for ${name}`);
      const steps = features.all('fastStep');
      served.set(
        code,
        steps.reduceRight((next, step) => step(handling, next), handler),
      );
    }
  }
  return served;
}

function entriesOf(handlers: BrokerHandlers) {
  return Object.entries(handlers) as [keyof Table, AnyHandler][];
}

function addStep(served: Served, step: Step): void {
  for (const [name, next] of served) served.set(name, step(brokerRequests[name].handling, next));
}

/**
 * Refuses a request that a client meant for another broker group. That happens when a broker gets the
 * former address of another broker. The client would otherwise skip messages, or retry and commit the
 * wrong ones. Clients before version 5 do not send the broker name.
 *
 * Gantry's client and proxy ask for the check. RocketMQ ignores the name, so other programs may send a
 * wrong one. To keep them working, a broker checks their name only if its own address may have changed.
 */
function brokerName({ clock, config, mayHaveMoved, topics }: Kernel): Step {
  const isForOther = ({ fields }: AnyRequest['command']): boolean => {
    const { bname, originTopic, topic } = fields;
    if (!bname || bname === config.brokerName) return false;
    if (!mayHaveMoved && fields[EXACT_NAME_FIELD] === undefined) return false;
    // The queues of a static topic carry a placeholder instead of a real broker name.
    return topics.find(originTopic ?? topic ?? '')?.mapping === undefined;
  };
  return ({ checksBrokerName }, next) => {
    if (!checksBrokerName) return next;
    return (request) => {
      const { command, connection } = request;
      if (!isForOther(command)) return next(request);
      // Close the connection, so that a client with an old DNS record resolves the name again.
      clock.after(0, () => connection.close());
      const remark = `The request is for ${command.fields['bname']}, this is ${config.brokerName}`;
      throw new Failure('NotLeaderForQueue', remark);
    };
  };
}

/**
 * Refuses with a code that makes the client try another broker. A plain slave would serve these
 * requests, or refuse them with another code. A standby must not serve them: it knows only some members
 * of a consumer group, and a former primary's offsets would make a consumer skip messages.
 */
function standby({ role }: Kernel): Step {
  return ({ atStandby }, next) => {
    if (atStandby === 'handled') return next;
    return (request) => {
      const closes = atStandby === 'refusedOrClosed' && role.isStandby && !role.isMaster;
      if (closes && mayMisread(request.command)) request.connection.close();
      requireNoStandby(role);
      return next(request);
    };
  };
}

/** Whether the client may mistake a refusal for "no offset", as Java clients before version 5 do. */
function mayMisread({ language, version }: AnyRequest['command']): boolean {
  if (language === NODE_JS) return false;
  return language !== JAVA || /^V[34]/.test(versionName(version));
}
