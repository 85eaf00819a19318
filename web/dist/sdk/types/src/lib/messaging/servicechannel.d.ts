import type { Services } from './services.js';
/** Calls the services that the organization has consented to. The appliance can read neither request nor response. */
export declare class ServiceChannel {
    private readonly services;
    private readonly scope;
    /** By the type for which they are reserved. */
    private readonly channels;
    /** A service that gets only agenda keys needs that scope. */
    constructor(services: Services, scope?: 'agenda');
    /** Returns the names of the services that have consent and are running. */
    list(): Promise<readonly string[]>;
    /** Runs an operation. It is repeated while the service is unavailable, so it must be idempotent. */
    call<T>(service: string, operation: string, input: object): Promise<T>;
    private attempt;
    private createChannel;
}
