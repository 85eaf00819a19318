import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { useCloseDialog } from '../../../ui/components/dialog';
import { Loaded, Notice } from '../../../ui/components/feedback';
import { useQuery } from '../../../ui/components/query';
import { language } from '../../../ui/i18n';
import { t } from '../../../ui/text/assistant';
import { useMessaging } from '../context';
import { formatMessageTime } from '../history/time';
import { ProposalForm } from './proposalform';
import type { Origin } from './proposalform';
import { selectMessages } from './selection';
import type { Selection } from './selection';
import { requestSummary } from './service';
import type { AssistantInfo, Summary } from './service';
import { SummaryCard, formatSummary } from './summarycard';

interface Result { readonly text: string; readonly thread: number }
interface RequestProps { origin: Origin; info: AssistantInfo; wantsTranscript: boolean }

function SummaryRequest({ origin: { space, thread, onDone }, info: { model = '', host = '' }, wantsTranscript, onResult }: RequestProps & { onResult: (result: Result) => void }): VNode {
  const { client } = useMessaging();
  const query = useQuery(() => selectMessages(client, space, thread, wantsTranscript));
  const [percent, setPercent] = useState<number | null>(null);
  const [lifetime] = useState(() => new AbortController());
  useLayoutEffect(() => () => lifetime.abort(), [lifetime]);
  const summarize = ({ messages, partial, thread: root }: Selection): Promise<void> => {
    const report = (state: Summary): void => {
      if (!state.text) return setPercent(state.percent);
      const notes = [partial && t('summary.partial', { count: messages.length }), state.truncated && t('summary.truncated')];
      onResult({ text: [state.text, ...notes].filter(Boolean).join('\n\n'), thread: root });
      onDone();
    };
    setPercent(0);
    return requestSummary(client, { space: space.id, language: language(), messages }, lifetime.signal, report).finally(() => setPercent(null));
  };
  return (
    <Loaded query={query}>{(selection) => (selection.since ? (
      <ProposalForm submitLabel={t('summary.submit')} onSubmit={() => summarize(selection)}>
        <p><strong>{t(`summary.${selection.kind}`)}</strong></p>
        <p>{t('summary.disclosure', { since: formatMessageTime(selection.since).full, count: selection.messages.length, model, host })}</p>
        {selection.partial && <Notice tone="warning">{t('summary.partial', { count: selection.messages.length })}</Notice>}
        {percent !== null && <div role="status"><label class="help">{t('summary.waiting')}<progress class="msg-summary-progress" max={100} {...(percent > 0 && { value: percent })} /></label></div>}
      </ProposalForm>
    ) : <Notice>{t(selection.kind === 'transcript' ? 'summary.noTranscript' : 'summary.empty')}</Notice>)}</Loaded>
  );
}

/** Asks twice: before the conversation goes to the model, and before the summary is posted. */
export function SummaryForm(props: RequestProps): VNode {
  const { client } = useMessaging();
  const close = useCloseDialog();
  const [result, setResult] = useState<Result | null>(null);
  if (!props.info.model) return <Notice>{t('error.no_model')}</Notice>;
  if (!result) return <SummaryRequest {...props} onResult={setResult} />;
  const post = (): Promise<void> => client.send(props.origin.space, { text: formatSummary(result.text), mentions: [], thread: result.thread }).then(close);
  return (
    <ProposalForm submitLabel={t(result.thread ? 'summary.postThread' : 'summary.post')} submit={{ action: 'post-summary' }} onSubmit={post}>
      <div role="status"><SummaryCard text={result.text} /></div>
      <p class="help">{t('summary.private')}</p>
    </ProposalForm>
  );
}
