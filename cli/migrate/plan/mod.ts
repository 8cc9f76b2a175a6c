export { type LocalSources, surveyMachine } from './files.ts';
export { manifestOf } from './manifest.ts';
export { GUIDE, type Report, reportOf } from './report.ts';
export { surveyRunning } from './running.ts';
export { OTHER_DEFAULTS } from './settings.ts';
export { Survey, VERDICTS } from './survey.ts';
