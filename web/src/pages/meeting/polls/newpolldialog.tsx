import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { Failure } from '../../../lib/api';
import { parseContent, pollLimits } from '../../../lib/meeting/polls';
import type { PollSession } from '../../../lib/meeting/polls';
import { Button } from '../../../ui/components/button';
import { FormDialog } from '../../../ui/components/dialog';
import { TextField } from '../../../ui/components/fields';
import { t } from '../../../ui/text/polls';

/** `session` is null during a rejoin, which keeps what the user has typed. */
export function NewPollDialog({ session, name, onClose }: { session: PollSession | null; name: string; onClose(): void }): VNode {
  const [question, setQuestion] = useState('');
  const [options, setOptions] = useState(['', '']);
  useLayoutEffect(() => {
    if (options.length > pollLimits.minOptions) document.getElementById(`poll-option-${options.length - 1}`)?.focus();
  }, [options.length]);
  const startPoll = async (): Promise<void> => {
    const content = parseContent({ question, options: options.filter((option) => option.trim()), name });
    if (!content || new Set(content.options).size < content.options.length) throw new Failure('poll_invalid');
    if (!session) throw new Failure('network');
    await session.createPoll(content);
  };
  return (
    <FormDialog name="new-poll" title={t('poll.new')} submitLabel={t('poll.start')} onSubmit={startPoll} onClose={onClose}>
      <TextField id="poll-question" label={t('poll.question')} maxLength={pollLimits.questionLength} value={question} onChange={setQuestion} />
      {options.map((option, i) => (
        <TextField
          key={i} id={`poll-option-${i}`} label={t('poll.option', { number: i + 1 })} maxLength={pollLimits.optionLength}
          value={option} onChange={(text) => setOptions(options.map((other, j) => (j === i ? text : other)))}
        />
      ))}
      {options.length < pollLimits.maxOptions && (
        <div><Button small icon="plus" action="add-option" onClick={() => setOptions([...options, ''])}>{t('poll.option.add')}</Button></div>
      )}
    </FormDialog>
  );
}
