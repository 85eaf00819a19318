import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { Card, Form, Loaded, Notice, PageHeader, TextArea, adminPermissions, api, definePage, useQuery } from '../ui';

const t = consoleText('appliance/configuration');

function Problems({ problems }: { problems: readonly Admin['ConfigProblem'][] }): VNode {
  return (
    <>
      {problems.map(({ line, key, message }) => (
        <p key={`${line} ${key} ${message}`} class="multiline">{line > 0 && `${t('line', { line })}: `}{key && <code>{key} </code>}<span lang="en">{message}</span></p>
      ))}
    </>
  );
}

function Validation({ result: { valid, errors, warnings, needsRestart } }: { result: Admin['ConfigValidation'] }): VNode {
  return (
    <>
      <Notice tone={valid ? 'good' : 'danger'} title={t(valid ? 'valid' : 'invalid')}><Problems problems={errors} /></Notice>
      {warnings.length > 0 && <Notice tone="warning" title={t('warnings')}><Problems problems={warnings} /></Notice>}
      {needsRestart.length > 0 && <Notice title={t('needsRestart')}><code>{needsRestart.join(', ')}</code></Notice>}
    </>
  );
}

function Validator(): VNode {
  const [document, setDocument] = useState('');
  const [checked, setChecked] = useState<{ document: string; result: Admin['ConfigValidation'] }>();
  const validate = async (): Promise<void> => setChecked({ document, result: await api.post('/admin/v1/config/validate', { body: { document } }) });
  return (
    <Card title={t('validateTitle')} description={t('validateHint')}>
      <Form submitLabel={t('validate')} onSubmit={validate}>
        <TextArea monospace required rows={14} name="document" label={t('document')} value={document} onChange={setDocument} />
      </Form>
      <div class="stack tight" role="status">{checked?.document === document && <Validation result={checked.result} />}</div>
    </Card>
  );
}

function Configuration(): VNode {
  const query = useQuery(() => api.get('/admin/v1/config'));
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <div class="columns">
        <Loaded query={query}>{({ file, document }) => (
          <Card title={t('current')} description={file ? t('file', { file }) : t('noFile')}>
            <pre class="scroll" role="group" aria-label={t('current')} tabIndex={0} lang="en">{document}</pre>
          </Card>
        )}</Loaded>
        <Validator />
      </div>
    </>
  );
}

export default definePage({
  id: 'configuration', section: 'system', order: 30, title: () => t('title'), component: Configuration, access: adminPermissions({ read: 'config:read' }),
});
