export { serveControls } from './controls.ts';
export * from './package.ts';
export { startWithManifests } from './test-cluster.ts';
