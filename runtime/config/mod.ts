export {
  accessOptions,
  checkAccess,
  checkKeyOfPasswords,
  checkOldAcl,
  checkReplicaOfUsers,
  checkServerUser,
  namesInitialUser,
  namesServerUser,
  oldAclOption,
  tokenOptions,
} from './access-options.ts';
export { changeSettings } from './change-settings.ts';
export { ConfigError, type Problem } from './config-error.ts';
export { readJsonSettings } from './json-settings.ts';
export { brokerElsewhere } from './known-elsewhere/broker.ts';
export { proxyElsewhere } from './known-elsewhere/proxy.ts';
export {
  containerElsewhere,
  controllerElsewhere,
  nameServerElsewhere,
} from './known-elsewhere/small-roles.ts';
export { type Loaded, loadConfig, type Sources } from './load.ts';
export { readTolerantly } from './mistakes.ts';
export {
  addresses,
  bytes,
  type ConfigOf,
  type DefaultInputs,
  type Derived,
  flag,
  flagOr,
  type Host,
  host,
  integer,
  isDerived,
  type Option,
  type Options,
  oneOf,
  path,
  paths,
  port,
  text,
} from './options.ts';
export { fitsHash, hashPassword, isPasswordHash } from './password-hash.ts';
export {
  type Entry,
  formatAnswer,
  formatProperties,
  type Parsed,
  parseProperties,
} from './properties.ts';
export { isKnown } from './read-setting.ts';
export { toMarkdown } from './reference.ts';
export { logNotes, type Note } from './remarks.ts';
export { type Elsewhere, environmentName, type Missing, type Schema } from './schema.ts';
export { readSettingsFile } from './settings-file.ts';
export {
  addressServer,
  everyRole,
  nameServerOptions,
  shareOptions,
  usesAddressServer,
} from './shared-options.ts';
export { HIDDEN, shownValue, withoutPasswords } from './shown-values.ts';
export { metricExportOptions, parseTarget, tracingOptions } from './telemetry-options.ts';
export { checkTls, requiresClientCertificates, tlsOptions } from './tls-options.ts';
export { printConfig } from './update.ts';
