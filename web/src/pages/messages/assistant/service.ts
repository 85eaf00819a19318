// Calls the assistant service (docs/reference/messaging-services.md#assistant).

import { random } from '../../../lib/account/device';
import type { MessagingClient } from '../../../lib/messaging/client';
import { hasCode } from '../../../lib/messaging/transport';

export interface AssistantInfo { readonly model?: string; readonly host?: string }
export interface SummarizedMessage { readonly author: string; readonly text: string }
export interface Summary { readonly percent: number; readonly text?: string; readonly truncated?: boolean }

interface SummaryRequest { space: string; language: string; messages: readonly SummarizedMessage[] }

const maxStarts = 3;

/** Fails without consent. */
export const describeAssistant = (client: MessagingClient): Promise<AssistantInfo> => client.channel.call('assistant', 'describe', {});

/** Reports each state of a summary. It starts again if the service has lost it, as after a failover. */
export async function requestSummary(client: MessagingClient, request: SummaryRequest, signal: AbortSignal, report: (state: Summary) => void): Promise<void> {
  const id = random();
  const call = <T>(operation: string, input = {}): Promise<T> => client.channel.call<T>('assistant', operation, { id, ...input });
  const release = (): void => void call('cancel').catch(() => undefined); // otherwise it expires
  signal.addEventListener('abort', release);
  try {
    await call('summarize', request);
    for (let starts = 1; !signal.aborted;) {
      const state = await call<Summary>('poll').catch(async (e: unknown): Promise<Summary> => {
        if (!hasCode(e, 'not_found') || signal.aborted || starts++ === maxStarts) throw e;
        await call('summarize', request);
        return { percent: 0 };
      });
      report(state);
      if (state.text) return;
    }
  } finally {
    signal.removeEventListener('abort', release);
    release();
  }
}
