// The panel of a broadcast's page in which a viewer asks, and reads the published questions.

import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { AudienceQuestions } from '../../../lib/questions/audience';
import type { AudienceState } from '../../../lib/questions/audience';
import { maxQuestionChars } from '../../../lib/questions/format';
import type { Question } from '../../../lib/questions/format';
import { limits } from '../../../lib/wire';
import { TextArea } from '../../../ui/components/extrafields';
import { Checkbox, TextField } from '../../../ui/components/fields';
import { Form, useForm } from '../../../ui/components/form';
import type { FormState } from '../../../ui/components/form';
import { useStore } from '../../../ui/hooks';
import { t } from '../../../ui/text/questions';
import type { ViewerProps } from '../broadcast/player';
import { PublishedQuestions } from './publishedquestions';

export function ViewerQuestions({ viewer }: ViewerProps): VNode | null {
  const [questions] = useState(() => new AudienceQuestions(viewer.feed, () => viewer.link && { access: viewer.link, fragment: location.hash }));
  useLayoutEffect(() => viewer.feed.subscribe((event) => void questions.handleEvent(event)), [viewer, questions]);
  const state = useStore(questions.store);
  const form = useForm<Question>({ text: '', name: '', speak: false }); // here, so that a draft outlasts a pause of the questions
  if (!state.allowed && state.published.length === 0) return null;
  return (
    <section class="watch-panel" data-panel="questions" aria-label={t('questions.title')}>
      <h2>{t('questions.title')}</h2>
      {state.allowed && (state.canVerify ? <AskForm questions={questions} state={state} form={form} /> : <p class="help">{t('questions.ask.oldLink')}</p>)}
      <PublishedQuestions questions={state.published} />
    </section>
  );
}

function AskForm({ questions, state: { hosts }, form }: { questions: AudienceQuestions; state: AudienceState; form: FormState<Question> }): VNode {
  const [isSent, setSent] = useState(false);
  const { text, speak } = form.values;
  const isEmpty = text.trim() === '' && !speak;
  const send = async (): Promise<void> => {
    setSent(false);
    await questions.ask(form.values);
    form.set({ text: '', speak: false });
    setSent(true);
  };
  // The limits count code points, but maxLength would count UTF-16 code units.
  const bindLimited = (field: 'text' | 'name', maxChars: number) => (
    { ...form.bind(field), onChange: (value: string) => form.set({ [field]: [...value].slice(0, maxChars).join('') }) }
  );
  const names = [...new Set(hosts.map(({ name }) => name))].join(t('questions.separator'));
  return (
    <Form
      onSubmit={send} submitLabel={t('questions.ask.send')} submit={{ action: 'ask-question', disabled: isEmpty || hosts.length === 0 }}
      footer={<p class="question-sent" role="status">{isSent && isEmpty && t('questions.ask.sent')}</p>}
    >
      <TextArea
        label={t('questions.ask.text')} help={hosts.length > 0 ? t('questions.ask.readers', { name: names }) : t('questions.ask.noHost')}
        rows={2} spellcheck dir="auto" {...bindLimited('text', maxQuestionChars)} name="question"
      />
      <TextField label={t('questions.ask.name')} autocomplete="name" {...bindLimited('name', limits.nameChars)} />
      <Checkbox label={t('questions.ask.speak')} {...form.bind('speak')} />
    </Form>
  );
}
