/** Exports metrics and spans by OTLP. The last export includes what happens while the broker stops. */
import { MetricExport } from '../../../network/telemetry/mod.ts';
import type { Feature } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { sourceOf } from '../../kernel/kernel.ts';

export function openTelemetry({ config, intake, registry, runtime }: Kernel): Feature {
  const metricExport = MetricExport.of(runtime, config, registry, sourceOf(config));
  const running = [metricExport, intake.spans].filter((one) => one !== undefined);
  if (running.length === 0) return {};
  return {
    services: {
      background: {
        start: () => metricExport?.start(),
        stop: async () => void (await Promise.all(running.map((one) => one.stop()))),
      },
    },
  };
}
