/** Applies changed options to the parts that cache them. Most options are read on each use. */
import { changeState } from '../../runtime/mod.ts';
import type { Kernel } from './kernel.ts';

export function followSettings(kernel: Kernel, changed: readonly string[]): void {
  const { admission, answer, config, features, registration, store, topics } = kernel;
  changeState(() => {
    answer.setTracing({ region: config.regionId, traceOn: config.traceOn });
    admission.startAt(config.startAcceptSendRequestTimeStamp);
    for (const onChanged of features.all('onSettingsChanged')) onChanged(changed);
    if (changed.includes('maxMessageSize')) store.bodyBytesMax = config.maxMessageSize;
    if (changed.includes('namesrvAddr')) registration.followNameServers();
    if (changed.includes('brokerZones')) registration.refresh();
    if (changed.includes('brokerPermission')) {
      topics.bumpVersion();
      registration.refresh();
    }
  });
}
