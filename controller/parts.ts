/** The objects that the elections, the handlers and the metrics of a controller share. */

import { INTERNAL_ERROR, PeerSender, RemotingClient, signing } from '../network/remoting/mod.ts';
import { type Credentials, controllerRequests, Failure } from '../protocol/mod.ts';
import { encodeMessage, RaftNode } from '../raft/mod.ts';
import type { Runtime } from '../runtime/mod.ts';
import { BrokerGroups } from './broker-groups.ts';
import type { Command } from './commands.ts';
import { type ControllerConfig, peersOf, STATE_FILE } from './config.ts';
import { Relay } from './relay.ts';

export type ControllerParts = Readonly<ReturnType<typeof assemble>>;

/** `runtime` does not sign requests. Only `client` does. */
export function assemble(runtime: Runtime, config: ControllerConfig, own: Credentials | undefined) {
  const { clock, internalErrors, log } = runtime;
  const client = new RemotingClient(signing(runtime, own), { connectTimeoutMs: 500 });
  const sender = new PeerSender(clock, client);
  const groups = new BrokerGroups();
  const machine = {
    // Continuing after a bug is safe, because a command changes its group only in its last step.
    apply: (data: Buffer) =>
      internalErrors.attempt('a command of the Raft log', () =>
        groups.apply(JSON.parse(data.toString()) as Command),
      ) ?? new Failure('InternalError', INTERNAL_ERROR.remark),
    save: () => groups.save(),
    load: (data: Buffer) => groups.load(data),
  };
  const { code, request } = controllerRequests.CONTROLLER_RAFT_MESSAGE;
  const fields = request.encode({ group: config.controllerDLegerGroup });
  const node: RaftNode = new RaftNode(runtime, machine, {
    id: config.controllerDLegerSelfId,
    path: `${config.controllerStorePath}/${STATE_FILE}`,
    members: peersOf(config),
    heartbeatMs: config.heartbeatMs,
    electionMs: config.electionMs,
    send: (message) => {
      // A configured address has priority over the address that the group has stored.
      const member = [...peersOf(config), ...node.members].find(({ id }) => id === message.to);
      if (member !== undefined) sender.send(member, { code, fields, body: encodeMessage(message) });
    },
    onChange: () => {
      log.info('Another leader', { leader: node.leader?.id, term: node.term });
      relay.close();
    },
  });
  const relay: Relay = new Relay(runtime, node);
  return { ...runtime, config, client, sender, groups, node, relay, counts: { elections: 0 } };
}
