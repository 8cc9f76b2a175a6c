/** The global search box. It finds topics, groups, brokers and members, and messages by id or key. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { addressOf, linkTo } from '../address.ts';
import type { SearchHits } from '../answers.ts';
import { call, useApi } from '../api.ts';
import { type Text, t } from '../texts/language.ts';
import { Icon, type IconName } from './icon.tsx';

type Hit = SearchHits['hits'][number];

interface Choice {
  readonly icon: IconName;
  readonly kind: Text;
  readonly name: string;
  readonly link: string;
}

const KINDS = {
  topic: ['topics', 'Topic'],
  group: ['groups', 'Group'],
  member: ['groups', 'Member'],
  brokerGroup: ['brokers', 'Broker group'],
} as const;

export function SearchBox() {
  const [typed, setTyped] = useState('');
  const [chosen, setChosen] = useState<number>();
  const input = useRef<HTMLInputElement>(null);
  const text = typed.trim();
  const address = text === '' ? undefined : addressOf(['search'], { text });
  const { data, isLoading } = useApi<SearchHits>(address);
  const choices = text === '' ? [] : choicesOf(text, data?.hits ?? []);
  useEffect(() => focusOnSlash(() => input.current), []);
  const go = (choice: Choice | undefined): void => {
    if (choice === undefined) return;
    setTyped('');
    location.hash = choice.link;
  };
  const enter = async (): Promise<void> => {
    if (address === undefined) return;
    if (chosen !== undefined || !isLoading) return go(choices[chosen ?? 0]);
    // Enter was pressed before the results arrived, so fetch them and go to the first one.
    const { hits } = await call<SearchHits>(address).catch(() => ({ hits: [] }));
    return go(choicesOf(text, hits)[0]);
  };
  const press = (event: KeyboardEvent): void => {
    if (event.isComposing) return;
    const step = { ArrowDown: 1, ArrowUp: choices.length - 1 }[event.key];
    if (step !== undefined && choices.length > 0) {
      event.preventDefault();
      setChosen(((chosen ?? 0) + step) % choices.length);
    }
    if (event.key === 'Enter') void enter();
    if (event.key === 'Escape') setTyped('');
  };
  return (
    <search class="search">
      <Icon name="search" />
      <input
        ref={input}
        role="combobox"
        aria-label={t('Search')}
        aria-expanded={choices.length > 0}
        aria-controls="hits"
        aria-activedescendant={choices.length > 0 ? `hit-${chosen ?? 0}` : undefined}
        placeholder={t('Topic, group, broker, client, message id or key')}
        autocomplete="off"
        maxLength={400}
        value={typed}
        onInput={({ currentTarget }) => {
          setTyped(currentTarget.value);
          setChosen(undefined);
        }}
        onKeyDown={press}
      />
      <kbd aria-hidden="true">/</kbd>
      <Choices choices={choices} chosen={chosen ?? 0} go={go} />
    </search>
  );
}

function Choices(props: {
  readonly choices: readonly Choice[];
  readonly chosen: number;
  readonly go: (choice: Choice) => void;
}) {
  return (
    <div id="hits" role="listbox" aria-label={t('Search')} hidden={props.choices.length === 0}>
      {props.choices.map((choice, at) => (
        <div
          key={choice.link + choice.name}
          id={`hit-${at}`}
          role="option"
          aria-selected={at === props.chosen}
          onMouseDown={(event) => event.preventDefault()}
          onClick={() => props.go(choice)}
        >
          <Icon name={choice.icon} />
          <span>{choice.name}</span>
          <small>{t(choice.kind)}</small>
        </div>
      ))}
    </div>
  );
}

function choicesOf(text: string, hits: readonly Hit[]): Choice[] {
  const named = hits.map(({ type, name, detail }) => {
    const [page, kind] = KINDS[type];
    const link = linkTo([page, name], { tab: type === 'member' ? 'members' : undefined });
    return { icon: page, kind, name: detail === null ? name : `${detail} (${name})`, link };
  });
  const link = linkTo(['messages'], { text });
  return [...named, { icon: 'messages', kind: 'Message id or key', name: text, link }];
}

function focusOnSlash(findInput: () => HTMLInputElement | null): () => void {
  const listener = (event: KeyboardEvent): void => {
    if (event.key !== '/' || (event.target as Element).closest('input, textarea, select, dialog')) {
      return;
    }
    event.preventDefault();
    findInput()?.focus();
  };
  addEventListener('keydown', listener);
  return () => removeEventListener('keydown', listener);
}
