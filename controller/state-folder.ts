/**
 * The folder of a controller's state if none is configured. RocketMQ's files put several controllers
 * on one machine without naming folders for them; each then gets a subfolder with its id. State that
 * already exists stays where it is.
 */
import { type Disk, parseAddress } from '../runtime/mod.ts';
import { type ControllerConfig, peersOf } from './config.ts';

export const STATE_FILE = 'controller.state';

export function defaultStateFolder(disk: Pick<Disk, 'exists'>, config: ControllerConfig): string {
  const { controllerStorePath: folder, controllerDLegerSelfId: ownId } = config;
  const subfolder = `${folder}/controller-${ownId}`;
  if (disk.exists(subfolder)) return subfolder;
  if (disk.exists(`${folder}/${STATE_FILE}`)) return folder;
  const hosts = new Map(
    peersOf(config).map(({ id, address }) => [id, parseAddress(address)?.host]),
  );
  const isAlone = [...hosts].every(([id, host]) => id === ownId || host !== hosts.get(ownId));
  return isAlone ? folder : subfolder;
}
