import type { VNode } from 'preact';
import { ServiceApproval } from '../keys/approval';
import { Button, SelectField, TextField } from '../ui';
import { defineFeaturePage, defineField, t } from './feature';
import type { ListProps } from './field';
import { isOn } from './store';

const mask = '********';

/** Edits entries of the form NAME=TARGET. A stored target is masked, and the server finds it by its name. */
function Destinations({ label, help, value, choices, onChange }: ListProps): VNode {
  const allowsAny = choices.includes('*');
  const renderEntry = (entry: string, index: number): VNode => {
    const [name, target] = [entry.slice(0, entry.indexOf('=')), entry.slice(entry.indexOf('=') + 1)];
    const replace = (next: string): void => onChange(value.map((other, i) => (i === index ? next : other)));
    const targetField = { name: `target-${index}`, label: t('destination.target'), value: target, onChange: (next: string) => replace(`${name}=${next}`) };
    return (
      <div key={index} class="destination">
        <TextField name={`name-${index}`} label={t('destination.name')} required readOnly={target === mask} value={name}
          onChange={(next) => replace(`${next.replaceAll('=', '')}=${target}`)} />
        {allowsAny || target === mask
          ? <TextField {...targetField} required readOnly={target === mask} />
          : <SelectField<string> {...targetField} options={choices.map((choice) => [choice, choice])} />}
        <Button action="remove-destination" onClick={() => onChange(value.filter((_, i) => i !== index))}>{t('destination.remove')}</Button>
      </div>
    );
  };
  const addEntry = (): void => onChange([...value, `=${allowsAny ? '' : choices[0]}`]);
  return (
    <fieldset class="field">
      <legend>{label}</legend>
      <p class="help">{help}</p>
      {value.map(renderEntry)}
      {choices.length > 0 && <div><Button small action="add-destination" onClick={addEntry}>{t('destination.add')}</Button></div>}
    </fieldset>
  );
}

export default defineFeaturePage({
  id: 'settings-streaming', name: 'streaming', section: 'media', order: 40, feature: 'streaming',
  listFields: () => [
    defineField('streaming.destinations', { list: Destinations }), defineField('streaming.ingest_listen'),
    defineField('streaming.max_streams'), defineField('streaming.max_encoders'),
  ],
  above: (list) => isOn(list, 'streaming.destinations', 'streaming.ingest_listen') && <ServiceApproval service="streaming" />,
});
