export { LiteClient, type LiteMessage } from './clients/lite-client.ts';
export { PopClient, type PopFields, type PoppedMessage } from './clients/pop-client.ts';
export type { WallClock } from './core/clock.ts';
export type { History } from './core/history.ts';
export { Prng } from './core/prng.ts';
export type { DiskFaults } from './disk/stored-disk.ts';
export type { Host, HostOptions, Main } from './host.ts';
export type { NetworkFaults } from './network/shared-network.ts';
export { Simulation, type SimulationOptions, simulated } from './simulation.ts';
