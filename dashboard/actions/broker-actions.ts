/** Changes the master of a broker group, and the settings of brokers. */
import * as admin from '../../admin/mod.ts';
import { name, optional, strict, text, whole } from '../../admin/shapes/mod.ts';
import { shownValue } from '../../config/mod.ts';
import { ApiError } from '../api/api-error.ts';
import { action, changeOf } from './action.ts';
import { commandLine } from './command-line.ts';
import { note } from './notes.ts';

const electionInput = strict({ brokerName: name, to: optional(whole(1, 2 ** 31 - 1)) });

export const brokerActions = {
  'hand-over': action({
    doc: 'Let a replica that is in sync become the master',
    role: 'admin',
    isLocal: true,
    isClusterWide: true,
    input: electionInput,
    plan: async ({ collector, connection }, { brokerName: broker, to }) => {
      const group = collector.topology.brokerGroups.find(({ brokerName }) => brokerName === broker);
      const ready = group?.replicas.filter((one) => one.isInSync && !one.isMaster && !one.error);
      if (ready?.some(({ id }) => id === (to ?? id)) === false) {
        throw new ApiError('Conflict', `Group "${broker}" has no such replica that is in sync`);
      }
      const preview = await admin.previewHandOver(connection, { broker, to });
      return {
        notes: preview.masters.map(({ brokerName, address }) =>
          note('handsOver', { brokerName, address }),
        ),
        command: commandLine('broker hand-over', [], { broker, to }),
        apply: async () => ({
          notes: (await admin.applyHandOver(connection, preview)).map(
            ({ brokerName, masterBrokerId }) =>
              note('handedOver', { brokerName, id: String(masterBrokerId) }),
          ),
        }),
      };
    },
  }),
  'force-election': action({
    doc: 'Elect a broker that may lack messages, in a group without a master',
    role: 'admin',
    isLocal: true,
    isClusterWide: true,
    input: electionInput,
    plan: async ({ collector, connection }, { brokerName, to }) => {
      const controller = collector.topology.controllers.find(({ isLeader }) => isLeader)?.address;
      if (controller === undefined) throw new ApiError('Conflict', 'No controller leads now');
      const preview = await admin.previewForcedElection(connection, { brokerName, controller, to });
      const { lostBytes, unknown } = preview;
      const facts = { brokerName, id: String(preview.brokerId) };
      return {
        notes: [
          lostBytes > 0 || unknown.length > 0
            ? note('electionMayLose', { ...facts, lostBytes })
            : note('electionIsSafe', facts),
        ],
        command: commandLine('broker force-election', [], {
          broker: brokerName,
          controller,
          to: facts.id,
        }),
        apply: async () => {
          await admin.applyForcedElection(connection, preview);
          return { notes: [note('handedOver', facts)] };
        },
      };
    },
  }),
  'change-setting': action({
    doc: 'Change a setting of the brokers of a group, or of the one at an address',
    role: 'admin',
    isLocal: true,
    isClusterWide: true,
    input: strict({ broker: name, key: name, value: text }),
    secrets: ['value'],
    plan: async ({ connection, managed }, { broker, key, value }) => {
      const present = await admin.readBrokerSettings(connection, [key], { broker });
      return {
        changes: present.map(({ address, config }) =>
          changeOf(`${key} (${address})`, config[key] ?? '', shownValue(key, value)),
        ),
        command: commandLine('broker config set', [`${key}=${value}`], { broker }),
        managed: { object: managed.cluster, spec: { brokerSets: [{ config: { [key]: value } }] } },
        apply: async () => {
          const notes = [];
          const changed = admin.changeBrokerSettings(connection, { [key]: value }, { broker });
          for await (const { address, changes } of changed) {
            const kept = changes.find(({ isAsRequested }) => !isAsRequested);
            if (kept) {
              notes.push(note('settingIgnored', { address, key, value: kept.value ?? '' }));
            }
          }
          return { notes };
        },
      };
    },
  }),
};
