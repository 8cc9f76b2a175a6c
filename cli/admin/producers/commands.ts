/** The commands for producers. */
import { type CommandTable, command, word } from '../command-table.ts';
import { listProducers } from './list.ts';

export const producerCommands: CommandTable = {
  list: command({
    doc: 'show the producers that send heartbeats to brokers',
    options: {
      topic: word('-t, --topic <topic>', 'those that have sent its newest messages'),
    },
    isWatched: true,
    run: listProducers,
  }),
};
