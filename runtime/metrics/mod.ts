export { internalErrorMetrics, showInternalErrors } from './internal-errors.ts';
export { type Management, type ManagementOptions, serveManagement } from './management.ts';
export { ManagementTls, type ManagementTlsSettings } from './management-tls.ts';
export {
  type CounterSeries,
  HistogramSeries,
  type Instrument,
  type Labels,
  type Meter,
  meter,
  type Observed,
  type Reading,
} from './meter.ts';
export { PageBuffer } from './page-buffer.ts';
export { printPage } from './pages.ts';
export { type Family, MetricsRegistry, parseLabels } from './registry.ts';
export { counter, gauge, histogram, type Kind, type Row, type Rows } from './rows.ts';
export { writeMetrics } from './text.ts';
