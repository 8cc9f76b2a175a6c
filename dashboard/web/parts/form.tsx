/** Describes the fields of a form as data, and converts their values to the input of an API request. */
import { showTime, showZone } from '../texts/format.ts';
import { OptionList, type Options } from './filters.tsx';

export interface Field {
  readonly name: string;
  readonly label: string;
  /** `words` are separated by commas or spaces. A `time` is milliseconds since 1970. */
  readonly type: 'text' | 'password' | 'number' | 'time' | 'words' | 'lines' | 'flag' | Options;
  readonly value?: string | number | boolean | undefined;
  readonly isNeeded?: boolean;
  readonly hint?: string;
  readonly placeholder?: string;
  /** Shows the field only while the field `name` has `value` or, without `value`, any value. */
  readonly onlyIf?: readonly [name: string, value?: string];
}

export type Values = Readonly<Record<string, string | boolean>>;
export type Input = Readonly<Record<string, unknown>>;

export function initialValues(fields: readonly Field[]): Values {
  const valueOf = ({ type, value }: Field): string | boolean => {
    if (type === 'flag') return value === true;
    if (type === 'time') return value ? showTime(Number(value)).replace(' ', 'T') : '';
    return String(value ?? (typeof type === 'string' ? '' : (type[0]?.[0] ?? '')));
  };
  return Object.fromEntries(fields.map((field) => [field.name, valueOf(field)]));
}

export function inputOf(fields: readonly Field[], values: Values): Input {
  const pairs = shown(fields, values).flatMap(({ name, type }): [string, unknown][] => {
    const value = values[name] ?? '';
    if (typeof value === 'boolean') return [[name, value]];
    if (value === '') return [];
    if (type === 'number') return [[name, Number(value)]];
    if (type === 'time') return [[name, new Date(value).getTime()]];
    if (type === 'words') return [[name, value.split(/[\s,]+/).filter(Boolean)]];
    return [[name, type === 'text' ? value.trim() : value]];
  });
  return Object.fromEntries(pairs);
}

interface FieldsProps {
  readonly fields: readonly Field[];
  readonly values: Values;
  readonly onChange: (values: Values) => void;
}

export function Fields({ fields, values, onChange }: FieldsProps) {
  return (
    <>
      {shown(fields, values).map((field) => (
        <label
          key={field.name}
          class={`field ${typeof field.type === 'string' ? field.type : 'choice'}-field`}
        >
          <span>
            {field.type === 'time'
              ? `${field.label} (${showZone(Date.parse(String(values[field.name])) || undefined)})`
              : field.label}
          </span>
          <Control
            field={field}
            value={values[field.name] ?? ''}
            set={(value) => onChange({ ...values, [field.name]: value })}
          />
          {field.hint && <small>{field.hint}</small>}
        </label>
      ))}
    </>
  );
}

function Control(props: {
  readonly field: Field;
  readonly value: string | boolean;
  readonly set: (value: string | boolean) => void;
}) {
  const { name, type, isNeeded, placeholder } = props.field;
  if (type === 'flag') {
    return (
      <input
        type="checkbox"
        name={name}
        checked={props.value === true}
        onChange={({ currentTarget }) => props.set(currentTarget.checked)}
      />
    );
  }
  const common = {
    name,
    required: isNeeded,
    value: String(props.value),
    onInput: ({ currentTarget }: { currentTarget: { value: string } }) =>
      props.set(currentTarget.value),
  };
  if (typeof type !== 'string') {
    return (
      <select {...common}>
        <OptionList options={type} />
      </select>
    );
  }
  if (type === 'lines') {
    return (
      <textarea {...common} rows={isNeeded ? 5 : 2} placeholder={placeholder} spellcheck={false} />
    );
  }
  if (type === 'time') return <input {...common} type="datetime-local" step={1} />;
  if (type === 'number') {
    return <input {...common} type="number" min={0} placeholder={placeholder} />;
  }
  if (type === 'password') return <input {...common} type="password" />;
  return <input {...common} type="text" placeholder={placeholder} spellcheck={false} />;
}

function shown(fields: readonly Field[], values: Values): Field[] {
  return fields.filter(({ onlyIf }) => {
    if (onlyIf === undefined) return true;
    const [name, value] = onlyIf;
    return value === undefined ? Boolean(values[name]) : values[name] === value;
  });
}
