/**
 * Commands whose requests this version refuses, by what it lacks. Whoever adds it moves the row to
 * the others, with what the command must show.
 */
export interface RefusedRow {
  readonly command: string;
  readonly lacks: 'containers of brokers';
}

export const refusedCommands: readonly RefusedRow[] = [
  { command: 'addBroker -c {master} -b {folder}/broker.conf', lacks: 'containers of brokers' },
  { command: 'removeBroker -c {master} -b DefaultCluster:b:1', lacks: 'containers of brokers' },
];
