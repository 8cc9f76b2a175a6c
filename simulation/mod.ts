export type { WallClock } from './clock.ts';
export type { History } from './history.ts';
export type { Host, HostOptions, Main } from './host.ts';
export { type PopFields, type PoppedMessage, Popper } from './popper.ts';
export type { NetworkFaults } from './shared-network.ts';
export { Simulation, type SimulationOptions, simulated } from './simulation.ts';
export type { DiskFaults } from './stored-disk.ts';
