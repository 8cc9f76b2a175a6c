/** The switches for language and theme. Both follow the browser until the person chooses. */
import { preference } from '../store.ts';
import { language, t } from '../texts/language.ts';
import { Icon } from './icon.tsx';

export const theme = preference(
  'gantry-theme',
  ['light', 'dark'],
  matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light',
);

export function Preferences() {
  const otherLanguage = language.value === 'en' ? 'zh-CN' : 'en';
  const otherTheme = theme.value === 'dark' ? 'light' : 'dark';
  const label = otherTheme === 'dark' ? t('Dark theme') : t('Light theme');
  return (
    <>
      <button
        type="button"
        class="quiet"
        lang={otherLanguage}
        onClick={() => language.set(otherLanguage)}
      >
        {otherLanguage === 'en' ? 'English' : '中文'}
      </button>
      <button
        type="button"
        class="quiet"
        aria-label={label}
        title={label}
        onClick={() => theme.set(otherTheme)}
      >
        <Icon name={otherTheme} />
      </button>
    </>
  );
}
