// The readers of a space besides its members. Only the KMS reports them, so the appliance cannot conceal them.

import type { FollowedGroup, MemberQuery, Recovery, Resource } from '../account/kms';
import type { Services } from './services';
import { hasCode } from './transport';

export interface AccessState {
  /** Whether any person of the hosting organization can join. */
  readonly open: boolean;
  /** The types of that organization's plaintext services that have consent. */
  readonly services: readonly string[];
  /** Present if one officer of that organization can give consent alone. */
  readonly singleAdministrator?: true;
  /** Present if the members follow a directory group. */
  readonly group?: FollowedGroup;
}

export class Access {
  /** Null until the KMS has answered. */
  current: AccessState | null = null;
  /** Set if the KMS may lack earlier keys and member changes. */
  recovery: Recovery | undefined;
  /** Whether the KMS has refused the last request for the resource. */
  isRefused = false;
  private readonly services: Services;
  private readonly uri: string;
  private requested = 0;
  private applied = 0;

  constructor(services: Services, uri: string) {
    this.services = services;
    this.uri = uri;
  }

  /** Retrieves the space's resource with all authorizations, and updates `current`. */
  fetchResource(): Promise<Resource> {
    return this.adoptResource(this.services.backend.kms.resource(this.uri));
  }

  /** Like `fetchResource`, with only the selected authorizations. */
  queryResource(query: MemberQuery = {}): Promise<Resource> {
    return this.adoptResource(this.services.backend.kms.queryMembers(this.uri, query));
  }

  private async adoptResource(pending: Promise<Resource>): Promise<Resource> {
    const request = ++this.requested;
    const resource = await pending.catch((e: unknown) => {
      if (hasCode(e, 'forbidden') && request > this.applied) {
        this.isRefused = true;
        this.services.changed();
      }
      throw e;
    });
    if (request > this.applied) {
      this.applied = request;
      this.recovery = resource.recovery;
      this.isRefused = false;
      const { open = false, services = [], singleAdministrator, group } = resource;
      this.current = { open, services, ...(singleAdministrator && { singleAdministrator }), ...(group && { group }) };
      this.services.changed();
    }
    return resource;
  }
}
