import { type ComponentProps, type ReactNode, useId } from 'react';
import { Select } from './select';

interface FieldProps {
  label: ReactNode;
  hint?: ReactNode;
  error?: string | undefined;
  /** Renders the control with these attributes, which connect it with its label, hint and error. */
  children: (attributes: { id: string; 'aria-describedby'?: string; 'aria-invalid'?: boolean }) => ReactNode;
}

export function Field({ label, hint, error, children }: FieldProps) {
  const id = useId();
  const noteId = `${id}-note`;
  const note = error ?? hint;
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      {children({ id, ...(note ? { 'aria-describedby': noteId } : {}), ...(error ? { 'aria-invalid': true } : {}) })}
      {note && (
        <p id={noteId} className={error ? 'field-error' : 'muted small'}>
          {note}
        </p>
      )}
    </div>
  );
}

type TextFieldProps = Omit<ComponentProps<'input'>, 'onChange'> &
  Omit<FieldProps, 'children'> & { onChange?: (value: string) => void };

export function TextField({ label, hint, error, onChange, ...input }: TextFieldProps) {
  return (
    <Field label={label} hint={hint} error={error}>
      {(attributes) => (
        <input
          className="input"
          autoComplete="off"
          {...attributes}
          {...input}
          onChange={(event) => onChange?.(event.target.value)}
        />
      )}
    </Field>
  );
}

type SecretFieldProps = Omit<FieldProps, 'children'> & { value: string; onChange: (value: string) => void };

/** Masks its text. An input of the type `password` would drop the line breaks of a pasted certificate. */
export function SecretField({ value, onChange, ...field }: SecretFieldProps) {
  return (
    <Field {...field}>
      {(attributes) => (
        <textarea
          className="input masked"
          rows={2}
          autoComplete="off"
          autoCapitalize="off"
          spellCheck={false}
          {...attributes}
          value={value}
          onChange={(event) => onChange(event.target.value)}
        />
      )}
    </Field>
  );
}

interface CheckProps {
  label: string;
  isChecked: boolean;
  onChange: (isChecked: boolean) => void;
}

export function Check({ label, isChecked, onChange }: CheckProps) {
  return (
    <label className="check">
      <input type="checkbox" checked={isChecked} onChange={(event) => onChange(event.target.checked)} />
      {label}
    </label>
  );
}

export function SelectField({ label, ...select }: ComponentProps<typeof Select> & { label: string }) {
  return <Field label={label}>{(attributes) => <Select {...attributes} {...select} />}</Field>;
}
