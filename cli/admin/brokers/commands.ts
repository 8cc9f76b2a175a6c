/** The commands for clusters and brokers. */
import { assignment } from '../arguments.ts';
import { argumentOf, type CommandTable, command, FROM_OPERATION, word } from '../command-table.ts';
import { changeConfig, showConfig } from './settings.ts';
import { listCluster, showBrokers } from './status.ts';

export const clusterCommands: CommandTable = {
  list: command({
    doc: 'show every broker and its state',
    isWatched: true,
    run: listCluster,
  }),
};

export const brokerCommands: CommandTable = {
  status: command({
    doc: 'show the traffic, disk and replication of brokers',
    options: {
      broker: word('-b, --broker <broker>', 'of this one, by name or host:port'),
      cluster: word('-c, --cluster <cluster>', 'of the brokers of this cluster'),
    },
    isWatched: true,
    run: showBrokers,
  }),
  'hand-over': FROM_OPERATION,
  'force-election': FROM_OPERATION,
  config: {
    doc: 'settings of running brokers',
    commands: {
      get: command({
        doc: 'show settings',
        arguments: {
          settings: argumentOf<string[]>('[setting...]', 'their names; all when left out'),
        },
        options: {
          broker: word(
            '-b, --broker <broker>',
            'of this one, by name or host:port; of all when left out',
          ),
          cluster: word('-c, --cluster <cluster>', 'of the brokers of this cluster'),
        },
        run: (it, { settings, ...options }) => showConfig(it, settings, options),
      }),
      set: command({
        doc: 'change settings of running brokers: all of them or none',
        arguments: {
          changes: argumentOf(
            '<setting=value...>',
            'those that may change while a broker runs',
            assignment,
          ),
        },
        options: {
          broker: word('-b, --broker <broker>', 'of this one, by name or host:port'),
          cluster: word('-c, --cluster <cluster>', 'of all brokers of this cluster'),
        },
        run: (it, { changes, ...options }) => changeConfig(it, changes, options),
      }),
    },
  },
};
