// The assistant's answer to a request, which only the user who asked sees.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { Button } from '../../../ui/components/button';
import { Dialog } from '../../../ui/components/dialog';
import { ErrorDescriber, Loaded } from '../../../ui/components/feedback';
import type { ErrorDescription } from '../../../ui/components/feedback';
import { useQuery } from '../../../ui/components/query';
import { t } from '../../../ui/text/assistant';
import { describeError, findErrorCode } from '../../../ui/text/messaging';
import { useMessaging } from '../context';
import type { Messaging } from '../context';
import { showDialog } from '../dialogs';
import { ScheduleForm, StartForm } from './meetingforms';
import type { Origin } from './proposalform';
import { parseRequest } from './request';
import type { Intent, Proposal } from './request';
import { describeAssistant } from './service';
import type { AssistantInfo } from './service';
import { SummaryForm } from './summaryform';

function describeFailure(error: unknown): ErrorDescription {
  const code = findErrorCode(error, (cause) => t.has(`error.${cause}`));
  const key = `error.${code}`;
  return { summary: t.has(key) ? t(key) : describeError(code), detail: '' };
}

function Choices({ hasModel, onChoose }: { hasModel: boolean; onChoose: (intent: Intent) => void }): VNode {
  const intents = ['start', 'schedule', ...(hasModel ? ['summary', 'transcript'] as const : [])] as const;
  return (
    <div class="stack">
      <p>{t('help')}</p>
      {intents.map((intent) => <Button key={intent} action={`choose-${intent}`} onClick={() => onChoose(intent)}>{t(`choice.${intent}`)}</Button>)}
      <p class="help">{t('example')}</p>
    </div>
  );
}

function AssistantDialog({ origin, proposal }: { origin: Origin; proposal: Proposal }): VNode {
  const { client } = useMessaging();
  const query = useQuery(() => describeAssistant(client));
  const [intent, setIntent] = useState(proposal.intent);
  const renderProposal = (info: AssistantInfo): VNode => {
    if (intent === 'help') return <Choices hasModel={Boolean(info.model)} onChoose={setIntent} />;
    if (intent === 'start') return <StartForm origin={origin} />;
    if (intent === 'schedule') return <ScheduleForm origin={origin} proposal={proposal} />;
    return <SummaryForm origin={origin} info={info} wantsTranscript={intent === 'transcript'} />;
  };
  return (
    <Dialog name="assistant" title={t('title')} lightDismiss={false}>
      <ErrorDescriber.Provider value={describeFailure}><Loaded query={query}>{renderProposal}</Loaded></ErrorDescriber.Provider>
    </Dialog>
  );
}

export function askAssistant(messaging: Messaging, request: string, origin: Origin): void {
  showDialog(messaging, <AssistantDialog origin={origin} proposal={parseRequest(request)} />);
}
