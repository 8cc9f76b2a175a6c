/** Translates texts. The English text is the key, so the type checker finds a missing translation. */
import { preference } from '../store.ts';
import { CHINESE } from './chinese.ts';
import { CHINESE_REASONS } from './chinese-reasons.ts';

export type Text = keyof typeof CHINESE;

export const language = preference(
  'gantry-language',
  ['en', 'zh-CN'],
  navigator.language.startsWith('zh') ? 'zh-CN' : 'en',
);

export function t(text: Text, values: Readonly<Record<string, string>> = {}): string {
  return fill(language.value === 'en' ? text : CHINESE[text], (name) => values[name]);
}

export function fill(template: string, valueOf: (name: string) => string | undefined): string {
  return template.replaceAll(/\{(\w+)\}/g, (whole, name: string) => valueOf(name) ?? whole);
}

/** Translates the reason for an election. An unknown reason, from a newer controller, stays English. */
export function translateReason(reason: string): string {
  return language.value === 'en' ? reason : (CHINESE_REASONS[reason] ?? reason);
}
