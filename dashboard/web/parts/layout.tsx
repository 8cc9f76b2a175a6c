/** The building blocks of the pages. */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { linkTo, useView } from '../address.ts';
import { seesCluster } from '../api.ts';
import { showTime, showZone, UNKNOWN } from '../texts/format.ts';
import { t } from '../texts/language.ts';
import { Icon } from './icon.tsx';

export type Tone = 'ok' | 'info' | 'warning' | 'critical' | 'plain';

interface Children {
  readonly children?: ComponentChildren;
}

interface HeaderProps extends Children {
  readonly title: string;
  /** The title and path of the list page that this page belongs to. */
  readonly parent?: readonly [string, readonly string[]];
  readonly badges?: ComponentChildren;
  readonly hint?: string;
}

/** The children are the page's buttons. */
export function PageHeader({ title, parent, badges, hint, children }: HeaderProps) {
  useEffect(() => {
    document.title = `${title} · Gantry`;
  }, [title]);
  return (
    <div class="page-header">
      <div class="page-title">
        {parent && (
          <a class="parent" href={linkTo(parent[1])}>
            {parent[0]}
          </a>
        )}
        <div class="row">
          <h1>{title}</h1>
          {badges}
        </div>
        {hint && <p class="muted">{hint}</p>}
      </div>
      <div class="row">{children}</div>
    </div>
  );
}

export function Card(
  props: Children & { readonly title?: ComponentChildren; readonly tools?: ComponentChildren },
) {
  return (
    <section class="card">
      {props.title && (
        <div class="card-header">
          <h2>{props.title}</h2>
          <div class="row">{props.tools}</div>
        </div>
      )}
      {props.children}
    </section>
  );
}

export function Badge({ tone = 'plain', children }: Children & { readonly tone?: Tone }) {
  return <span class={`badge ${tone}`}>{children}</span>;
}

type Pairs = readonly (readonly [label: string, value: ComponentChildren])[];

export function Figures({ pairs }: { readonly pairs: Pairs }) {
  return <Definitions pairs={pairs} kind="figures" />;
}

export function Definitions({
  pairs,
  kind = 'definitions',
}: {
  readonly pairs: Pairs;
  readonly kind?: string;
}) {
  return (
    <dl class={kind}>
      {pairs.map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

/** Each tab has its own address. The first is the default. */
export function Tabs({
  tabs,
}: {
  readonly tabs: readonly (readonly [id: string, label: string, draw: () => ComponentChildren])[];
}) {
  const { path, query } = useView();
  const current = tabs.find(([id]) => id === query['tab']) ?? tabs[0];
  return (
    <>
      <nav class="tabs" aria-label={t('Sections')}>
        {tabs.map(([id, label]) => (
          <a
            key={id}
            href={linkTo(path, { tab: id })}
            aria-current={id === current?.[0] ? 'page' : undefined}
          >
            {label}
          </a>
        ))}
      </nav>
      <div key={current?.[0]} class="stack">
        {current?.[2]()}
      </div>
    </>
  );
}

export function Time({
  timestamp,
  isExact,
}: {
  readonly timestamp: number | null;
  readonly isExact?: boolean;
}) {
  if (!timestamp || timestamp < 0) return <>{UNKNOWN}</>;
  return (
    <span class="time" title={`${showTime(timestamp, 23)} ${showZone(timestamp)}`}>
      {showTime(timestamp, isExact ? 23 : 19)}
    </span>
  );
}

export function Code({ text, label }: { readonly text: string; readonly label: string }) {
  const [copied, setCopied] = useState('');
  const copy = (): void => void navigator.clipboard.writeText(text).then(() => setCopied(text));
  return (
    <div class="code">
      <pre tabIndex={0} role="group" aria-label={label}>
        {/* The browser lays out only the blocks that are in view. */}
        {text.match(/(?:[^\n]*\n){1,100}|[^\n]+/g)?.map((block, at) => (
          <span key={at} class={at > 1 ? 'later' : undefined}>
            {block}
          </span>
        ))}
      </pre>
      {isSecureContext && (
        <button type="button" class="quiet" onClick={copy} aria-label={t('Copy')} title={t('Copy')}>
          <Icon name={copied === text ? 'check' : 'copy'} />
        </button>
      )}
    </div>
  );
}

export function Link({
  to,
  name,
}: {
  readonly to: 'topics' | 'groups' | 'brokers';
  readonly name: string;
}) {
  if (to === 'brokers' && !seesCluster()) return <span>{name}</span>;
  return <a href={linkTo([to, name])}>{name}</a>;
}

export function Links({
  to,
  names,
}: {
  readonly to: 'topics' | 'groups' | 'brokers';
  readonly names: readonly string[];
}) {
  if (names.length === 0) return <>{UNKNOWN}</>;
  return (
    <span class="links">
      {names.slice(0, 2).map((name) => (
        <Link key={name} to={to} name={name} />
      ))}
      {names.length > 2 && <span class="muted">+{names.length - 2}</span>}
    </span>
  );
}
