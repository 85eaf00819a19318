import type { MessagingClient } from '../../src/lib/messaging/client.js';
/** The options of {@link connectBot}. */
export interface BotOptions {
    /** The appliance's URL, such as `https://meet.example.org`. */
    server: string;
    /** The ID of the bot, which starts with `b_`. */
    id: string;
    /** The text of the bot's key file. */
    key: string;
    /** The fingerprint of the identity service. Without it, the bot trusts the service that the appliance names. */
    identityFingerprint?: string;
    /**
     * Called if the key awaits confirmation, as after a transfer of the bot. `connectBot` waits until an
     * officer has confirmed the code. By default, the code is printed with `console.warn`.
     */
    showConfirmationCode?(code: string): void;
}
/** Resolves to a connected client of a bot. It closes when the bot is deleted or its key is replaced. */
export declare function connectBot({ server, id, key, identityFingerprint, showConfirmationCode }: BotOptions): Promise<MessagingClient>;
