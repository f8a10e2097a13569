import { type ComponentProps } from 'react';

type SelectProps = Omit<ComponentProps<'select'>, 'onChange'> & { onChange: (value: string) => void };

export function Select({ onChange, ...attributes }: SelectProps) {
  return <select className="input" {...attributes} onChange={(event) => onChange(event.target.value)} />;
}
