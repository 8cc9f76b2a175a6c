/** What a view shows if it has no data, partial data, or an error. */
import type { ComponentChildren } from 'preact';
import type { Gaps } from '../answers.ts';
import { changes, type Problem, type Reading } from '../api.ts';
import { overview } from '../live.ts';
import { useStore } from '../store.ts';
import { type Text, t } from '../texts/language.ts';
import { Icon } from './icon.tsx';
import type { Tone } from './layout.tsx';

const TITLES: Readonly<Record<string, Text>> = {
  Offline: 'The dashboard does not answer',
  Unreachable: 'The cluster does not answer',
  Refused: 'A broker has refused the request',
  NotFound: 'Not found',
  Forbidden: 'Your role does not allow this',
  ReadOnly: 'Your role does not allow this',
  BadRequest: 'The input is not valid',
  WrongPassword: 'The name or the password is wrong',
  TooManyLogins: 'Too many failed logins: wait ten seconds',
};

interface NoticeProps {
  readonly tone: Exclude<Tone, 'plain'>;
  readonly title: string;
  readonly children?: ComponentChildren;
  readonly end?: ComponentChildren;
  readonly role?: 'alert' | 'status';
  readonly kind?: string;
}

export function Notice({ tone, title, children, end, role, kind }: NoticeProps) {
  const labels = { ok: t('Fine'), info: t('Note'), warning: t('Warning'), critical: t('Critical') };
  return (
    <div class={`notice ${tone}`} role={role} data-kind={kind}>
      <Icon name={tone} />
      <div class="notice-text">
        <span class="unseen">{labels[tone]}: </span>
        <strong>{title}</strong>
        {children}
      </div>
      {end}
    </div>
  );
}

export function ProblemNotice({
  problem,
  end,
}: {
  readonly problem: Problem;
  readonly end?: ComponentChildren;
}) {
  const title = TITLES[problem.code] ?? 'That did not work';
  return (
    <Notice tone="critical" title={t(title)} role="alert" end={end}>
      {problem.message !== title && <p>{problem.message}</p>}
    </Notice>
  );
}

export function Partial({ gaps }: { readonly gaps: Gaps }) {
  if (gaps.length === 0) return null;
  const brokers = gaps.map(({ brokerName }) => brokerName).join(', ');
  return (
    <Notice
      tone="warning"
      role="status"
      kind="partial"
      title={t('This view is incomplete: no answer from {brokers}.', { brokers })}
    >
      <p>{gaps[0]?.error}</p>
    </Notice>
  );
}

/** The text for an empty list. If a broker does not answer, the list may not really be empty. */
export function emptyText(gaps: Gaps, title: string): [string] {
  return [gaps.length === 0 ? title : t('None on the brokers that answer')];
}

export function Empty({
  title,
  hint,
}: {
  readonly title: string;
  readonly hint?: string | undefined;
}) {
  return (
    <div class="empty">
      <Icon name="empty" />
      <strong>{title}</strong>
      {hint && <p>{hint}</p>}
    </div>
  );
}

export function Loading() {
  return (
    <div class="loading" role="status">
      <span class="unseen">{t('Loading…')}</span>
      <div />
      <div />
      <div />
    </div>
  );
}

/** If a refresh fails, the earlier data is still shown below the error. */
export function Loaded<T>(props: {
  readonly reading: Reading<T>;
  readonly children: (data: T) => ComponentChildren;
}) {
  const { data, problem } = props.reading;
  const retry = (
    <button type="button" onClick={() => changes.set(changes.value + 1)}>
      {t('Try again')}
    </button>
  );
  const isGone = problem?.code === 'NotFound';
  return (
    <>
      {problem && <ProblemNotice problem={problem} end={retry} />}
      {data === undefined ? !problem && <Loading /> : !isGone && props.children(data)}
    </>
  );
}

export function JavaHint() {
  const isJava = useStore(overview)?.brokerGroups.some(
    ({ implementation }) => implementation === 'java',
  );
  if (!isJava) return null;
  return (
    <Notice tone="info" kind="java" title={t('A dash means that the figure is not known.')}>
      <p>
        {t(
          'Java brokers tell rates, members and the age of messages only for one topic or group at a time, and nothing about messages in flight with POP or about past elections. The page of a topic or group shows more than the lists.',
        )}
      </p>
    </Notice>
  );
}
