/** Filter controls whose values are stored in the view's address. */
import { changeQuery, useView } from '../address.ts';

export type Options = readonly (readonly [value: string, label: string])[];

export function TextFilter({ label }: { readonly label: string }) {
  const { query } = useView();
  return (
    <input
      type="search"
      class="filter"
      aria-label={label}
      placeholder={label}
      value={query['search'] ?? ''}
      onInput={({ currentTarget }) =>
        changeQuery({ search: currentTarget.value, offset: undefined })
      }
    />
  );
}

interface ChoiceProps {
  readonly field: string;
  readonly label: string;
  readonly options: Options;
}

export function SelectFilter({ field, label, options }: ChoiceProps) {
  const { query } = useView();
  return (
    <select
      aria-label={label}
      value={query[field] ?? options[0]?.[0]}
      onChange={({ currentTarget }) =>
        changeQuery({ [field]: currentTarget.value, offset: undefined })
      }
    >
      <OptionList options={options} />
    </select>
  );
}

export function OptionList({ options }: { readonly options: Options }) {
  return (
    <>
      {options.map(([value, label]) => (
        <option key={value} value={value}>
          {label}
        </option>
      ))}
    </>
  );
}

export function Segments({ field, label, options }: ChoiceProps) {
  const current = useView().query[field] ?? options[0]?.[0];
  return (
    <div class="segments" role="group" aria-label={label}>
      {options.map(([value, text]) => (
        <button
          key={value}
          type="button"
          aria-pressed={value === current}
          onClick={() => changeQuery({ [field]: value, offset: undefined })}
        >
          {text}
        </button>
      ))}
    </div>
  );
}
