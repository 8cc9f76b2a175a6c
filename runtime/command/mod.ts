export { CommandError, type ExitName, exitCodes, exitNameOf, explain } from './failure.ts';
export {
  calledAs,
  DEFAULT_ADDRESS,
  DEFAULT_NAME_SERVER,
  DEFAULT_STATE,
  type HintCluster,
  hint,
  PLUGIN,
  quoted,
} from './hint.ts';
export { lastOfAll, merged, type PodLog, type PodLogLine } from './log-merge.ts';
export { EARLIER_VERSIONS, ownFile, ownVersion, PAGE_FOLDER, QUICKSTART } from './own-package.ts';
