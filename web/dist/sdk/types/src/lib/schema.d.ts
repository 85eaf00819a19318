export interface Identity {
    "Access": {
        readonly "state": "active" | "suspended" | "revoked";
    };
    "AddressRequest": {
        readonly "chain": readonly (string)[] | null;
        readonly "email"?: string;
        readonly "id"?: string;
        readonly "nonce": string;
        readonly "organization": string;
        readonly "signature": string;
        readonly "time": number;
    };
    "Alert": {
        readonly "finding": Identity["HealthFinding"];
        readonly "mailed": boolean;
        readonly "nodes": {
            readonly [key: string]: string;
        };
        readonly "seen": string;
        readonly "since": string;
    };
    "AlertDigest": {
        readonly "alerts": readonly (Identity["Alert"])[];
    };
    "AlertRoute": {
        readonly "from": string;
        readonly "language": string;
        readonly "server": Identity["SMTPServer"];
        readonly "to": readonly (string)[] | null;
    };
    "App": {
        readonly "allowed": boolean;
        readonly "client"?: string;
        readonly "description": string;
        readonly "domain": string;
        readonly "id": string;
        readonly "kind": "bot" | "integration" | "oauth";
        readonly "listed": boolean;
        readonly "name": string;
        readonly "owner": string;
        readonly "ownerEmail": string;
        readonly "ownerName": string;
        readonly "scopes"?: readonly (string)[] | null;
        readonly "stopped": boolean;
        readonly "withheld": boolean;
    };
    "AppChange": {
        readonly "description"?: string;
        readonly "listed"?: boolean;
        readonly "name"?: string;
    };
    "Approval": {
        readonly "created": string;
        readonly "email": string;
        readonly "expires"?: string;
        readonly "id": string;
        readonly "integration": string;
        readonly "name": string;
        readonly "scope"?: string;
        readonly "user": string;
    };
    "Approvals": {
        readonly "approvals": readonly (Identity["Approval"])[];
    };
    "Apps": {
        readonly "apps": readonly (Identity["App"])[];
    };
    "AuditCount": {
        readonly "records": number;
    };
    "Bootstrap": {
        readonly "domain": string;
        readonly "kms"?: Identity["KeyService"];
        readonly "methods": readonly (string)[];
        readonly "name": string;
        readonly "signUp": "claim" | "invitation" | "open";
        readonly "sso"?: Identity["SignInProvider"];
    };
    "Bot": {
        readonly "allowed": boolean;
        readonly "created": string;
        readonly "domain": string;
        readonly "email": string;
        readonly "id": string;
        readonly "keyEnded"?: string;
        readonly "name": string;
        readonly "owner": string;
        readonly "ownerEmail": string;
        readonly "seen": string;
    };
    "BotChange": {
        readonly "allowed"?: boolean;
        readonly "thumbprint"?: string;
    };
    "BotPolicy": {
        readonly "allowNew": boolean;
    };
    "Bots": {
        readonly "bots": readonly (Identity["Bot"])[];
    };
    "Branding": {
        readonly "logo"?: string;
        readonly "name"?: string;
    };
    "ClaimNames": {
        readonly "directoryId"?: string;
        readonly "email"?: string;
        readonly "groups"?: string;
        readonly "name"?: string;
        readonly "subject"?: string;
    };
    "CodeRecipient": {
        readonly "email": string;
        readonly "language"?: "en" | "ja";
    };
    "ConfirmationToken": {
        readonly "email": string;
        readonly "kmsToken": string;
    };
    "ConsentDecision": {
        readonly "approve": boolean;
        readonly "query"?: string;
        readonly "userCode"?: string;
    };
    "ConsentPrompt": {
        readonly "error"?: string;
        readonly "name": string;
        readonly "ownerEmail": string;
        readonly "redirectHost"?: string;
        readonly "scopes": readonly (string)[];
        readonly "userCode"?: string;
    };
    "ConsentRequest": {
        readonly "query"?: string;
        readonly "userCode"?: string;
    };
    "ConsentResult": {
        readonly "redirect"?: string;
    };
    "Dependencies": {
        readonly "dependencies"?: readonly (Identity["Status"])[] | null;
    };
    "Device": {
        readonly "created": string;
        readonly "current": boolean;
        readonly "id": string;
        readonly "name": string;
        readonly "seen": string;
    };
    "DeviceNickname": {
        readonly "data": string;
        readonly "key": string;
    };
    "DeviceNicknames": {
        readonly "nicknames": {
            readonly [key: string]: Identity["DeviceNickname"];
        };
    };
    "DevicePolicy": {
        readonly "lockSeconds": number;
        readonly "unmanaged": "allow" | "restrict" | "block";
    };
    "Devices": {
        readonly "devices": readonly (Identity["Device"])[];
    };
    "Directory": {
        readonly "entries": readonly (Identity["DirectoryEntry"])[];
    };
    "DirectoryConnection": {
        readonly "adoptExisting"?: boolean;
        readonly "confirmationBasis"?: string;
        readonly "confirmationCode"?: string;
        readonly "created": string;
        readonly "groups": number;
        readonly "id": string;
        readonly "lastDryRun"?: Identity["SyncReport"];
        readonly "lastSuccess"?: string;
        readonly "lastSync"?: Identity["SyncReport"];
        readonly "ldap"?: Identity["LDAPSettings"];
        readonly "linkBy"?: "externalId" | "userName";
        readonly "name": string;
        readonly "nextSync"?: string;
        readonly "paused"?: boolean;
        readonly "running": boolean;
        readonly "ssoProvider"?: string;
        readonly "token"?: string;
        readonly "tokenEnded"?: string;
        readonly "type": "scim" | "ldap" | "csv";
        readonly "users": number;
        readonly "viaAppliance"?: boolean;
    };
    "DirectoryConnections": {
        readonly "directories": readonly (Identity["DirectoryConnection"])[];
    };
    "DirectoryEntry": {
        readonly "bot"?: boolean;
        readonly "domain"?: string;
        readonly "email": string;
        readonly "id": string;
        readonly "name": string;
        readonly "organization"?: string;
        readonly "removed"?: boolean;
        readonly "sharedName"?: boolean;
    };
    "DirectoryLookup": {
        readonly "ids": readonly (string)[];
    };
    "DirectorySettings": {
        readonly "adoptExisting"?: boolean;
        readonly "ldap"?: Identity["LDAPSettings"];
        readonly "linkBy"?: "externalId" | "userName";
        readonly "name": string;
        readonly "paused"?: boolean;
        readonly "ssoProvider"?: string;
        readonly "type": "scim" | "ldap" | "csv";
        readonly "viaAppliance"?: boolean;
    };
    "DirectoryTest": {
        readonly "ok": boolean;
        readonly "steps": readonly (Identity["DirectoryTestStep"])[];
    };
    "DirectoryTestStep": {
        readonly "detail": string;
        readonly "hint"?: string;
        readonly "status": "ok" | "warn" | "fail";
        readonly "step": "connect" | "tls" | "bind" | "server" | "users" | "groups";
    };
    "Enrollment": {
        readonly "token": string;
    };
    "EnrollmentToken": {
        readonly "created": string;
        readonly "devices": number;
        readonly "ended"?: boolean;
        readonly "id": string;
        readonly "name": string;
        readonly "token"?: string;
    };
    "EnrollmentTokens": {
        readonly "tokens": readonly (Identity["EnrollmentToken"])[];
        readonly "unmanaged": number;
    };
    "ErrorDetail": {
        readonly "location"?: string;
        readonly "message"?: string;
        readonly "value"?: unknown;
    };
    "ErrorModel": {
        readonly "cause"?: string;
        readonly "code": string;
        readonly "detail"?: string;
        readonly "errors"?: readonly (Identity["ErrorDetail"])[] | null;
        readonly "hint"?: string;
        readonly "instance"?: string;
        readonly "status"?: number;
        readonly "subject"?: string;
        readonly "title"?: string;
        readonly "type"?: string;
    };
    "Factor": {
        readonly "created": string;
        readonly "host"?: string;
        readonly "id": string;
        readonly "kind": "totp" | "passkey";
        readonly "name": string;
        readonly "used"?: string;
    };
    "FactorResponse": {
        readonly "code"?: string;
        readonly "credential"?: unknown;
        readonly "flow": string;
        readonly "name"?: string;
    };
    "Factors": {
        readonly "factors": readonly (Identity["Factor"])[];
        readonly "hasPassword": boolean;
        readonly "recoveryCodes": number;
        readonly "required": boolean;
    };
    "FeatureChange": {
        readonly "switches": {
            readonly [key: string]: boolean;
        };
    };
    "FeatureLimit": {
        readonly "users": number;
    };
    "FeatureLimits": {
        readonly "limits": {
            readonly [key: string]: Identity["FeatureUsage"];
        };
    };
    "FeatureUsage": {
        readonly "assigned": number;
        readonly "users": number;
        readonly "waiting": number;
    };
    "FeatureUser": {
        readonly "assigned": boolean;
        readonly "email": string;
        readonly "id": string;
        readonly "name": string;
    };
    "FeatureUsers": {
        readonly "next"?: string;
        readonly "users": readonly (Identity["FeatureUser"])[];
    };
    "Features": {
        readonly "effective": {
            readonly [key: string]: boolean;
        };
        readonly "switches": {
            readonly [key: string]: boolean;
        };
    };
    "FlowReference": {
        readonly "flow": string;
    };
    "Grant": {
        readonly "createdAt"?: string;
        readonly "ended"?: string;
        readonly "expiresAt"?: string;
        readonly "id": string;
        readonly "issuer": Identity["Issuer"];
        readonly "kind": string;
        readonly "scope"?: string;
        readonly "subject"?: string;
        readonly "transferable"?: boolean;
    };
    "GrantPage": {
        readonly "grants": readonly (Identity["Grant"])[];
        readonly "next"?: string;
    };
    "Group": {
        readonly "id": string;
        readonly "members": number;
        readonly "name": string;
    };
    "GroupMapping": {
        readonly "group"?: string;
        readonly "role"?: string;
        readonly "value": string;
    };
    "GroupName": {
        readonly "deleted"?: boolean;
        readonly "id": string;
        readonly "name": string;
    };
    "GroupNames": {
        readonly "groups": readonly (Identity["GroupName"])[];
    };
    "Groups": {
        readonly "groups": readonly (Identity["Group"])[];
    };
    "HealthFinding": {
        readonly "found": string;
        readonly "kind": string;
        readonly "remedy": string;
        readonly "subject": string;
    };
    "HealthReport": {
        readonly "findings"?: readonly (Identity["HealthFinding"])[] | null;
        readonly "node": string;
    };
    "HeldGuests": {
        readonly "accounts": readonly (string)[];
    };
    "HoldAnswers": {
        readonly "held"?: {
            readonly [key: string]: boolean;
        };
    };
    "HoldChecks": {
        readonly "accounts": {
            readonly [key: string]: string;
        };
    };
    "IdentityCounters": {
        readonly "directoryPasswords": {
            readonly [key: string]: number;
        };
        readonly "directorySyncs": {
            readonly [key: string]: number;
        };
        readonly "scimErrors": {
            readonly [key: string]: number;
        };
        readonly "ssoRefusals": {
            readonly [key: string]: number;
        };
        readonly "ssoSignIns": number;
        readonly "ssoWarnings": {
            readonly [key: string]: number;
        };
        readonly "unknownInput": {
            readonly [key: string]: number;
        };
    };
    "Integration": {
        readonly "allowed": boolean;
        readonly "created": string;
        readonly "id": string;
        readonly "name": string;
        readonly "oauth"?: boolean;
        readonly "owner": string;
        readonly "ownerEmail": string;
        readonly "users": number;
    };
    "IntegrationChange": {
        readonly "allowed": boolean;
    };
    "Integrations": {
        readonly "integrations": readonly (Identity["Integration"])[];
    };
    "Invitation": {
        readonly "code"?: string;
        readonly "email": string;
        readonly "expires": string;
        readonly "id": string;
        readonly "issuer"?: string;
        readonly "roles": readonly (string)[];
    };
    "Invitations": {
        readonly "invitations": readonly (Identity["Invitation"])[];
    };
    "Invite": {
        readonly "email": string;
        readonly "roles"?: readonly (string)[] | null;
    };
    "Issuer": {
        readonly "account"?: string;
        readonly "device"?: string;
        readonly "name"?: string;
        readonly "parent"?: string;
    };
    "KeyService": {
        readonly "domain": string;
        readonly "roots": readonly (string)[];
    };
    "KeySignIn": {
        readonly "id": string;
    };
    "LDAPSettings": {
        readonly "baseDn": string;
        readonly "bindDn"?: string;
        readonly "bindPassword"?: string;
        readonly "caCertificates"?: string;
        readonly "clientCertificate"?: string;
        readonly "clientKey"?: string;
        readonly "emailAttribute"?: string;
        readonly "fallbackUrls"?: string;
        readonly "groupBaseDn"?: string;
        readonly "groupFilter"?: string;
        readonly "idAttribute"?: string;
        readonly "intervalSeconds"?: number;
        readonly "maxRemovalPercent"?: number;
        readonly "nameAttribute"?: string;
        readonly "passwordSignIn"?: boolean;
        readonly "pinnedCertificates"?: string;
        readonly "plaintext"?: boolean;
        readonly "skipGroups"?: boolean;
        readonly "url": string;
        readonly "userFilter"?: string;
        readonly "userNameAttribute"?: string;
    };
    "Link": {
        readonly "created": string;
        readonly "issuer": string;
        readonly "provider": string;
        readonly "subject": string;
    };
    "Links": {
        readonly "directoryPassword"?: boolean;
        readonly "hasPassword": boolean;
        readonly "links": readonly (Identity["Link"])[];
    };
    "LockSecret": {
        readonly "attemptsLeft": number;
        readonly "secret"?: string;
    };
    "Logo": {
        readonly "image": string;
    };
    "MailReport": {
        readonly "enabled": boolean;
        readonly "failure"?: string;
        readonly "lastSent"?: string;
        readonly "pending"?: boolean;
        readonly "route"?: Identity["AlertRoute"];
        readonly "stats": Identity["MailStats"];
    };
    "MailSettings": {
        readonly "alertsTo"?: readonly (string)[] | null;
        readonly "from": string;
        readonly "language": "en" | "ja";
        readonly "linkUrl": string;
        readonly "selfServiceReset"?: boolean;
        readonly "server": Identity["SMTPServer"];
    };
    "MailState": {
        readonly "alertsAllowed": boolean;
        readonly "alertsOnly"?: boolean;
        readonly "failure"?: string;
        readonly "fixedLinkUrl"?: string;
        readonly "fromFile": boolean;
        readonly "lastSent"?: string;
        readonly "queued": number;
        readonly "settings"?: Identity["MailSettings"];
    };
    "MailStats": {
        readonly "dropped": number;
        readonly "failures": number;
        readonly "limited": number;
        readonly "queued": number;
        readonly "sent": number;
    };
    "MailTest": {
        readonly "to": string;
    };
    "MeetingMail": {
        readonly "added"?: readonly (string)[] | null;
        readonly "canceled"?: readonly (string)[] | null;
        readonly "code": string;
        readonly "dialIn"?: string;
        readonly "firstLocal": string;
        readonly "fragment"?: "#e2ee=required" | "#e2ee=zero-trust";
        readonly "last": string;
        readonly "minutes": number;
        readonly "organizer": string;
        readonly "repeat"?: "daily" | "weekdays" | "weekly" | "biweekly" | "monthly";
        readonly "room": string;
        readonly "rule"?: string;
        readonly "sequence": number;
        readonly "start": string;
        readonly "timeZone": string;
        readonly "title": string;
        readonly "uid": string;
        readonly "updated"?: readonly (string)[] | null;
    };
    "Named": {
        readonly "id": string;
        readonly "name": string;
    };
    "NewApproval": {
        readonly "integration": string;
        readonly "thumbprint": string;
    };
    "NewBot": {
        readonly "name": string;
        readonly "owner"?: string;
        readonly "thumbprint": string;
    };
    "NewEnrollmentToken": {
        readonly "name": string;
    };
    "NewGroup": {
        readonly "name": string;
    };
    "NewIntegration": {
        readonly "name": string;
    };
    "NewLink": {
        readonly "subject": string;
    };
    "NewOAuthClient": {
        readonly "confidential"?: boolean;
        readonly "grantTypes": readonly ("authorization_code" | "device_code" | "client_credentials" | "signed_sign_in")[];
        readonly "name": string;
        readonly "owner"?: string;
        readonly "redirectUris"?: readonly (string)[] | null;
        readonly "scopes": readonly ("profile" | "directory" | "meetings" | "messages:read" | "messages:write" | "members:write" | "webhooks")[];
    };
    "NewOrganisation": {
        readonly "domain": string;
        readonly "mailDomains"?: readonly (string)[] | null;
        readonly "name": string;
    };
    "NewWipe": {
        readonly "device"?: string;
    };
    "OAuthClient": {
        readonly "allowed": boolean;
        readonly "bot"?: string;
        readonly "confidential": boolean;
        readonly "confirmationCode"?: string;
        readonly "created": string;
        readonly "grantTypes": readonly ("authorization_code" | "device_code" | "client_credentials" | "signed_sign_in")[];
        readonly "id": string;
        readonly "name": string;
        readonly "oauth"?: boolean;
        readonly "owner": string;
        readonly "ownerEmail": string;
        readonly "redirectUris": readonly (string)[];
        readonly "scopes": readonly ("profile" | "directory" | "meetings" | "messages:read" | "messages:write" | "members:write" | "webhooks")[];
        readonly "secret"?: string;
        readonly "users": number;
    };
    "OAuthClientSettings": {
        readonly "name": string;
        readonly "redirectUris"?: readonly (string)[] | null;
        readonly "scopes": readonly ("profile" | "directory" | "meetings" | "messages:read" | "messages:write" | "members:write" | "webhooks")[];
    };
    "OAuthClients": {
        readonly "clients": readonly (Identity["OAuthClient"])[];
        readonly "issuer": string;
    };
    "OIDCSettings": {
        readonly "clientAuthentication"?: "auto" | "client_secret_basic" | "client_secret_post";
        readonly "clientId": string;
        readonly "clientSecret"?: string;
        readonly "issuer": string;
        readonly "scopes"?: readonly (string)[] | null;
        readonly "skipUserInfo"?: boolean;
        readonly "trustUnverifiedEmail"?: boolean;
    };
    "Organisation": {
        readonly "claim"?: string;
        readonly "created": string;
        readonly "domain": string;
        readonly "mailDomains": readonly (string)[];
        readonly "name": string;
    };
    "OrganisationChange": {
        readonly "mailDomains": readonly (string)[] | null;
        readonly "name": string;
    };
    "Organisations": {
        readonly "organisations": readonly (Identity["Organisation"])[];
    };
    "PasskeyOptions": {
        readonly "create"?: unknown;
        readonly "flow": string;
        readonly "get"?: unknown;
    };
    "PasskeyOrigin": {
        readonly "origin": string;
    };
    "PasskeyRequest": {
        readonly "deviceName"?: string;
        readonly "flow"?: string;
        readonly "origin": string;
    };
    "PasswordChange": {
        readonly "newPassword": string;
        readonly "password": string;
    };
    "PasswordCode": {
        readonly "code": string;
        readonly "email": string;
        readonly "expires": string;
    };
    "PasswordCodes": {
        readonly "codes": readonly (Identity["PasswordCode"])[];
    };
    "PasswordReset": {
        readonly "code": string;
        readonly "email": string;
        readonly "newPassword": string;
    };
    "Person": {
        readonly "email": string;
        readonly "id": string;
        readonly "name": string;
        readonly "roles": readonly (string)[];
    };
    "Photo": {
        readonly "image": string;
    };
    "PhotoVersions": {
        readonly "versions": {
            readonly [key: string]: string;
        };
    };
    "PinVerifier": {
        readonly "verifier": string;
    };
    "Policy": {
        readonly "fixedNames"?: boolean;
        readonly "guests": boolean;
        readonly "idleSeconds": number;
        readonly "inactiveDays"?: number;
        readonly "meetings": "everybody" | "moderators";
        readonly "minimumEncryption"?: "off" | "preferred" | "required" | "zero-trust";
        readonly "region"?: string;
        readonly "sessionSeconds": number;
        readonly "signUp": "invitation" | "open";
        readonly "supportAccess"?: "off" | "account" | "devices";
    };
    "Provider": {
        readonly "confirmationBasis"?: string;
        readonly "confirmationCode"?: string;
        readonly "id": string;
        readonly "organisation": string;
        readonly "registration": Identity["ProviderRegistration"];
        readonly "settings": Identity["ProviderSettings"];
    };
    "ProviderCheck": {
        readonly "detail": string;
        readonly "hint"?: string;
        readonly "name": "discovery" | "keys" | "client" | "authorization" | "metadata" | "certificate" | "clock" | "mappings" | "administrator" | "response" | "account" | "subject";
        readonly "status": "ok" | "warning" | "failed";
    };
    "ProviderPreset": {
        readonly "claims": Identity["ClaimNames"];
        readonly "id": string;
        readonly "location": string;
        readonly "name": string;
        readonly "nameIdFormat"?: "persistent" | "unspecified";
        readonly "protocol": "oidc" | "saml";
        readonly "skipUserInfo": boolean;
        readonly "steps": readonly (string)[];
        readonly "trustUnverifiedEmail": boolean;
    };
    "ProviderPresets": {
        readonly "presets": readonly (Identity["ProviderPreset"])[];
    };
    "ProviderRegistration": {
        readonly "entityId"?: string;
        readonly "metadata"?: string;
        readonly "returnUrls": readonly (string)[];
        readonly "steps"?: readonly (string)[] | null;
    };
    "ProviderReport": {
        readonly "checks": readonly (Identity["ProviderCheck"])[];
        readonly "claims"?: {
            readonly [key: string]: readonly (string)[] | null;
        };
        readonly "ok": boolean;
        readonly "provider": string;
    };
    "ProviderSettings": {
        readonly "allowAddressSubject"?: boolean;
        readonly "allowedGroups"?: readonly (string)[] | null;
        readonly "caCertificates"?: string;
        readonly "claims"?: Identity["ClaimNames"];
        readonly "clockToleranceSeconds"?: number;
        readonly "createAccounts"?: boolean;
        readonly "enabled"?: boolean;
        readonly "mailDomains": readonly (string)[];
        readonly "mappings"?: readonly (Identity["GroupMapping"])[] | null;
        readonly "name": string;
        readonly "oidc"?: Identity["OIDCSettings"];
        readonly "origins": readonly (string)[];
        readonly "preset"?: "entra" | "okta" | "google" | "adfs" | "keycloak" | "authentik";
        readonly "privateNetwork"?: boolean;
        readonly "required"?: boolean;
        readonly "saml"?: Identity["SAMLSettings"];
        readonly "trustSecondFactor"?: boolean;
    };
    "ProviderSummary": {
        readonly "enabled": boolean;
        readonly "id": string;
        readonly "issuer": string;
        readonly "mailDomains": readonly (string)[];
        readonly "name": string;
        readonly "protocol": "oidc" | "saml";
        readonly "required": boolean;
        readonly "subjectWarning"?: Identity["ProviderCheck"];
    };
    "Providers": {
        readonly "providers": readonly (Identity["ProviderSummary"])[];
    };
    "ProvisioningChange": {
        readonly "action": "create" | "adopt" | "update" | "disable" | "enable" | "createGroup" | "updateGroup";
        readonly "name"?: string;
        readonly "revokesCode"?: boolean;
        readonly "roles"?: string;
        readonly "subject": string;
    };
    "ProvisioningProblem": {
        readonly "message": string;
        readonly "row"?: number;
        readonly "subject"?: string;
    };
    "Reauthentication": {
        readonly "password": string;
    };
    "Record": {
        readonly "actor": string;
        readonly "at": string;
        readonly "device": string;
        readonly "event": string;
        readonly "number": number;
        readonly "object": string;
        readonly "outcome": "done" | "refused";
        readonly "reason": string;
    };
    "Records": {
        readonly "next"?: number;
        readonly "rows": readonly (Identity["Record"])[];
    };
    "RecoveryCodes": {
        readonly "recoveryCodes"?: readonly (string)[] | null;
    };
    "Refresh": {
        readonly "refreshToken": string;
    };
    "Rename": {
        readonly "name": string;
    };
    "Reset": {
        readonly "code": string;
        readonly "expires": string;
    };
    "ResetOffer": {
        readonly "offered": boolean;
    };
    "ResetRequest": {
        readonly "email": string;
        readonly "language"?: "en" | "ja";
    };
    "SAMLSettings": {
        readonly "certificates"?: readonly (string)[] | null;
        readonly "consumerBase"?: string;
        readonly "entityId"?: string;
        readonly "metadata"?: string;
        readonly "metadataUrl"?: string;
        readonly "nameIdFormat"?: "persistent" | "unspecified";
        readonly "ssoUrl"?: string;
    };
    "SMTPServer": {
        readonly "address": string;
        readonly "password"?: string;
        readonly "roots"?: string;
        readonly "security": "starttls" | "tls" | "none";
        readonly "username"?: string;
    };
    "SSOFlow": {
        readonly "flow": string;
        readonly "state": string;
        readonly "url": string;
    };
    "SSOOrigin": {
        readonly "origin": string;
    };
    "SSOResponse": {
        readonly "flow": string;
        readonly "part"?: number;
        readonly "response": string;
    };
    "SSOResult": {
        readonly "link"?: Identity["Link"];
        readonly "recoveryCodes"?: readonly (string)[] | null;
        readonly "report"?: Identity["ProviderReport"];
        readonly "secondFactor"?: Identity["SecondFactorStep"];
        readonly "session"?: Identity["Session"];
    };
    "SSOStart": {
        readonly "deviceName"?: string;
        readonly "email"?: string;
        readonly "loopbackPort"?: number;
        readonly "origin": string;
        readonly "provider"?: string;
        readonly "renew"?: string;
    };
    "SecondFactorPolicy": {
        readonly "required": "none" | "administrators" | "everyone";
    };
    "SecondFactorStep": {
        readonly "enroll": boolean;
        readonly "flow": string;
        readonly "methods": readonly ("totp" | "passkey" | "recovery")[];
    };
    "Session": {
        readonly "attestation": string;
        readonly "cloudToken": string;
        readonly "device": Identity["Named"];
        readonly "disabledFeatures"?: readonly (string)[] | null;
        readonly "domain": string;
        readonly "expiresIn": number;
        readonly "idleSeconds": number;
        readonly "kmsToken": string;
        readonly "lockSeconds"?: number;
        readonly "providerExpiresIn"?: number;
        readonly "refreshToken": string;
        readonly "restricted"?: boolean;
        readonly "user": Identity["Person"];
    };
    "SignIn": {
        readonly "deviceName"?: string;
        readonly "email": string;
        readonly "password": string;
    };
    "SignInProblem": {
        readonly "at": string;
        readonly "cause": string;
        readonly "detail": string;
        readonly "refused": boolean;
        readonly "remedy": string;
    };
    "SignInProblems": {
        readonly "problems": readonly (Identity["SignInProblem"])[];
    };
    "SignInProvider": {
        readonly "issuer": string;
        readonly "name": string;
        readonly "protocol": "oidc" | "saml";
        readonly "required": boolean;
    };
    "SignInStep": {
        readonly "recoveryCodes"?: readonly (string)[] | null;
        readonly "secondFactor"?: Identity["SecondFactorStep"];
        readonly "session"?: Identity["Session"];
    };
    "SignUp": {
        readonly "code"?: string;
        readonly "deviceName"?: string;
        readonly "email": string;
        readonly "name": string;
        readonly "password": string;
    };
    "SignedPeerQuery": {
        readonly "chain": readonly (string)[];
        readonly "query": string;
        readonly "signature": string;
    };
    "SignedSignIn": {
        readonly "assertion": string;
    };
    "SigningKey": {
        readonly "ends"?: string;
        readonly "number": number;
        readonly "signs"?: string;
    };
    "SigningKeyChange": {
        readonly "atOnce"?: boolean;
    };
    "SigningKeys": {
        readonly "keys": readonly (Identity["SigningKey"])[];
    };
    "Status": {
        readonly "error"?: string;
        readonly "failing"?: boolean;
        readonly "failingSince"?: string;
        readonly "finding"?: string;
        readonly "lastSuccess"?: string;
        readonly "name": string;
        readonly "remedy"?: string;
    };
    "SupportLookup": {
        readonly "email": string;
        readonly "reason": string;
    };
    "SupportView": {
        readonly "created": string;
        readonly "devices"?: readonly (Identity["Device"])[] | null;
        readonly "disabledFeatures": readonly (string)[];
        readonly "email": string;
        readonly "groups": readonly (string)[];
        readonly "id": string;
        readonly "name": string;
        readonly "roles": readonly (string)[];
        readonly "seen"?: string;
        readonly "state": "active" | "disabled";
    };
    "SyncReport": {
        readonly "changes"?: readonly (Identity["ProvisioningChange"])[] | null;
        readonly "codesRevoked"?: number;
        readonly "created": number;
        readonly "disabled": number;
        readonly "enabled": number;
        readonly "error"?: string;
        readonly "finished": string;
        readonly "groupsCreated": number;
        readonly "groupsUpdated": number;
        readonly "hint"?: string;
        readonly "membershipsAdded": number;
        readonly "membershipsRemoved": number;
        readonly "outcome": "succeeded" | "blocked" | "failed";
        readonly "problemCount": number;
        readonly "problems"?: readonly (Identity["ProvisioningProblem"])[] | null;
        readonly "removals": number;
        readonly "started": string;
        readonly "updated": number;
        readonly "users": number;
    };
    "SyncRequest": {
        readonly "allowRemovals"?: number;
        readonly "dryRun"?: boolean;
    };
    "TOTPEnrollment": {
        readonly "flow": string;
        readonly "qrCode": string;
        readonly "secret": string;
        readonly "uri": string;
    };
    "TokenGroups": {
        readonly "groups": readonly (string)[];
    };
    "TransferRequest": {
        readonly "revokeSecrets"?: boolean;
        readonly "to": string;
    };
    "TransferResult": {
        readonly "skipped"?: number;
        readonly "transferred": number;
    };
    "User": {
        readonly "created": string;
        readonly "email": string;
        readonly "id": string;
        readonly "name": string;
        readonly "roles": readonly (string)[];
        readonly "seen": string;
        readonly "state": "active" | "disabled";
    };
    "UserChange": {
        readonly "name"?: string;
        readonly "roles"?: readonly (string)[];
        readonly "state"?: "active" | "disabled";
    };
    "UserDevice": {
        readonly "created": string;
        readonly "current": boolean;
        readonly "email": string;
        readonly "id": string;
        readonly "managed"?: boolean;
        readonly "name": string;
        readonly "seen": string;
        readonly "user": string;
        readonly "userName": string;
    };
    "UserDevices": {
        readonly "devices": readonly (Identity["UserDevice"])[];
        readonly "next"?: string;
    };
    "UserGroups": {
        readonly "groups": readonly (Identity["Named"])[];
    };
    "UserImport": {
        readonly "chunkBytes": number;
        readonly "expires": string;
        readonly "id": string;
        readonly "maxChunks": number;
    };
    "UserImportChunk": {
        readonly "data": string;
    };
    "UserImportReport": {
        readonly "applied": boolean;
        readonly "changes"?: readonly (Identity["ProvisioningChange"])[] | null;
        readonly "codesRevoked"?: number;
        readonly "created": number;
        readonly "disabled": number;
        readonly "enabled": number;
        readonly "encoding"?: string;
        readonly "groupsCreated": number;
        readonly "groupsUpdated": number;
        readonly "ignoredColumns"?: readonly (string)[] | null;
        readonly "membershipsAdded": number;
        readonly "membershipsRemoved": number;
        readonly "needsEncoding"?: boolean;
        readonly "plan"?: string;
        readonly "planChanged"?: boolean;
        readonly "problemCount": number;
        readonly "problems"?: readonly (Identity["ProvisioningProblem"])[] | null;
        readonly "updated": number;
        readonly "users": number;
    };
    "UserImportRequest": {
        readonly "chunks": number;
        readonly "directory"?: string;
        readonly "dryRun"?: boolean;
        readonly "encoding"?: string;
        readonly "passwordCodes"?: boolean;
        readonly "plan"?: string;
    };
    "Users": {
        readonly "users": readonly (Identity["User"])[];
    };
    "Wipe": {
        readonly "completed"?: string;
        readonly "device": Identity["Named"];
        readonly "email": string;
        readonly "number": number;
        readonly "requested": string;
        readonly "requestedBy": string;
        readonly "state": "pending" | "completed";
        readonly "user": string;
    };
    "WipeScope": {
        readonly "devices": readonly (string)[];
    };
    "WipeStatus": {
        readonly "pending": boolean;
    };
    "Wipes": {
        readonly "wipes": readonly (Identity["Wipe"])[];
    };
}
export interface Messaging {
    "AccountStatus": {
        readonly "account": string;
        readonly "revision": number;
        readonly "silencedUntil"?: string;
        readonly "text"?: string;
    };
    "Alert": {
        readonly "action": "flag" | "delete";
        readonly "id": string;
        readonly "provider": string;
        readonly "revision": number;
        readonly "rule"?: string;
        readonly "sender": string;
        readonly "sequence": number;
        readonly "space": string;
        readonly "time": string;
    };
    "Alerts": {
        readonly "alerts": readonly (Messaging["Alert"])[];
        readonly "more": boolean;
    };
    "Calendar": {
        readonly "connection"?: Messaging["CalendarConnection"];
        readonly "meetings": readonly (Messaging["CalendarMeeting"])[];
    };
    "CalendarConnection": {
        readonly "content": Messaging["Sealed"];
        readonly "report"?: string;
        readonly "resource": string;
    };
    "CalendarMeeting": {
        readonly "content"?: Messaging["Sealed"];
        readonly "last": string;
        readonly "minutes": number;
        readonly "next": string;
        readonly "organizer": string;
        readonly "repeat"?: "daily" | "weekdays" | "weekly" | "biweekly" | "monthly";
        readonly "room": string;
        readonly "sender": string;
        readonly "sequence"?: number;
        readonly "space"?: string;
        readonly "timeZone": string;
    };
    "CallChange": {
        readonly "account"?: string;
        readonly "action": "join" | "renew" | "leave" | "decline" | "acknowledge";
        readonly "answered"?: boolean;
    };
    "CallParty": {
        readonly "account": string;
        readonly "state": "ringing" | "missed" | "declined" | "joined" | "left";
    };
    "CallState": {
        readonly "active": boolean;
        readonly "answered": boolean;
        readonly "caller": string;
        readonly "parties": readonly (Messaging["CallParty"])[];
        readonly "renewInMs"?: number;
        readonly "seconds": number;
        readonly "sequence": number;
        readonly "space": string;
        readonly "started": string;
        readonly "unseen"?: boolean;
        readonly "validForMs"?: number;
    };
    "CallStates": {
        readonly "calls": readonly (Messaging["CallState"])[];
    };
    "ChatCopy": {
        readonly "authors"?: readonly (string)[] | null;
        readonly "content": Messaging["Sealed"];
        readonly "epoch": number;
        readonly "id": string;
        readonly "until": number;
    };
    "Edit": {
        readonly "content": Messaging["Sealed"];
        readonly "epoch": number;
        readonly "mentions"?: readonly (string)[] | null;
        readonly "revision": number;
    };
    "Feed": {
        readonly "name": string;
        readonly "pending": number;
        readonly "seen": string;
    };
    "Feeds": {
        readonly "feeds": readonly (Messaging["Feed"])[];
    };
    "GroupChoice": {
        readonly "group": string;
    };
    "Hold": {
        readonly "accounts"?: readonly (string)[] | null;
        readonly "name": string;
        readonly "placed": string;
        readonly "placedBy": string;
        readonly "released"?: string;
        readonly "releasedBy"?: string;
        readonly "spaces"?: readonly (string)[] | null;
    };
    "HoldScope": {
        readonly "accounts"?: readonly (string)[] | null;
        readonly "spaces"?: readonly (string)[] | null;
    };
    "Holds": {
        readonly "holds": readonly (Messaging["Hold"])[];
        readonly "more": boolean;
    };
    "Inbound": {
        readonly "url": string;
    };
    "Join": {
        readonly "challenge": string;
        readonly "ticket": string;
    };
    "Line": {
        readonly "emergency"?: boolean;
        readonly "emergencyPass"?: string;
        readonly "emergencyPattern"?: string;
        readonly "extension"?: string;
        readonly "number"?: string;
    };
    "Listing": {
        readonly "challenge": string;
        readonly "id": string;
        readonly "members": number;
        readonly "title": Messaging["Title"];
    };
    "Listings": {
        readonly "next"?: string;
        readonly "spaces": readonly (Messaging["Listing"])[];
    };
    "Loss": {
        readonly "messages": number;
    };
    "Member": {
        readonly "account": string;
        readonly "read"?: number;
        readonly "role": "participant" | "moderator";
    };
    "MemberChange": {
        readonly "add"?: readonly (Messaging["Member"])[] | null;
        readonly "epoch"?: number;
        readonly "remove"?: readonly (string)[] | null;
    };
    "MemberTimes": {
        readonly "changed": {
            readonly [key: string]: string;
        };
    };
    "Members": {
        readonly "departed"?: readonly (string)[] | null;
        readonly "digest"?: string;
        readonly "epoch": number;
        readonly "group"?: string;
        readonly "members": readonly (Messaging["Member"])[];
        readonly "parts"?: readonly (number)[];
        readonly "readSum"?: number;
        readonly "readers"?: number;
    };
    "Message": {
        readonly "accounts"?: readonly (string)[] | null;
        readonly "content"?: Messaging["Sealed"];
        readonly "created": string;
        readonly "deletedBy"?: string;
        readonly "deletedByRule"?: boolean;
        readonly "id": string;
        readonly "kind": "text" | "joined" | "left";
        readonly "omitted"?: number;
        readonly "reactions"?: readonly (Messaging["Reactions"])[] | null;
        readonly "reactionsVersion"?: number;
        readonly "replies"?: number;
        readonly "revision"?: number;
        readonly "sender": string;
        readonly "sequence": number;
        readonly "thread"?: number;
        readonly "version": number;
    };
    "Messages": {
        readonly "messages": readonly (Messaging["Message"])[];
        readonly "more": boolean;
        readonly "reusedFrom"?: number;
        readonly "version": number;
    };
    "NewAgenda": {
        readonly "content": Messaging["Sealed"];
        readonly "epoch": number;
        readonly "sequence": number;
    };
    "NewMessage": {
        readonly "content": Messaging["Sealed"];
        readonly "epoch": number;
        readonly "files"?: readonly (string)[] | null;
        readonly "id": string;
        readonly "mentions"?: readonly (string)[] | null;
        readonly "thread"?: number;
    };
    "NewPhoneCall": {
        readonly "beside"?: string;
        readonly "number": string;
    };
    "NewSpace": {
        readonly "id": string;
        readonly "kind": "direct" | "group";
        readonly "members"?: readonly (Messaging["Member"])[] | null;
        readonly "moderated"?: boolean;
        readonly "title"?: Messaging["Sealed"];
    };
    "NewUpload": {
        readonly "size": number;
    };
    "NewWebhook": {
        readonly "events"?: readonly ("message.created" | "message.edited" | "message.deleted" | "member.joined" | "member.left")[] | null;
        readonly "space"?: string;
        readonly "url": string;
    };
    "PhoneCall": {
        readonly "id": string;
        readonly "name"?: string;
        readonly "number"?: string;
        readonly "seconds"?: number;
        readonly "started": string;
        readonly "state": "ringing" | "answered" | "missed" | "declined" | "dialing" | "placed";
        readonly "unseen"?: boolean;
        readonly "validForMs"?: number;
        readonly "verified"?: boolean;
    };
    "PhoneCallChange": {
        readonly "action": "decline" | "acknowledge" | "end";
        readonly "seconds"?: number;
        readonly "transferredNumber"?: string;
    };
    "PhoneCalls": {
        readonly "calls": readonly (Messaging["PhoneCall"])[];
    };
    "PhotoVersions": {
        readonly "versions": {
            readonly [key: string]: string;
        };
    };
    "PreviewPage": {
        readonly "data"?: string;
    };
    "Problem": {
        readonly "cause"?: string;
        readonly "code": string;
        readonly "detail": string;
        readonly "status": number;
        readonly "subject"?: string;
        readonly "title": string;
    };
    "PushKeys": {
        readonly "auth": string;
        readonly "p256dh": string;
    };
    "PushService": {
        readonly "key": string;
    };
    "PushSubscription": {
        readonly "endpoint": string;
        readonly "keys": Messaging["PushKeys"];
    };
    "ReactionChange": {
        readonly "content"?: Messaging["Sealed"];
        readonly "sender": string;
        readonly "version": number;
    };
    "ReactionChanges": {
        readonly "changes": readonly (Messaging["ReactionChange"])[];
        readonly "more": boolean;
        readonly "version": number;
    };
    "Reactions": {
        readonly "content": Messaging["Sealed"];
        readonly "sender": string;
    };
    "ReadMark": {
        readonly "follow"?: boolean;
        readonly "mentions"?: readonly (number)[] | null;
        readonly "read"?: number;
        readonly "thread"?: number;
        readonly "unread"?: number;
    };
    "Replacement": {
        readonly "content"?: Messaging["Sealed"];
        readonly "epoch": number;
    };
    "Retention": {
        readonly "changed"?: string;
        readonly "changedBy"?: string;
        readonly "custom"?: boolean;
        readonly "days": number;
        readonly "defaultDays": number;
        readonly "maxDays"?: number;
        readonly "minDays"?: number;
    };
    "RetentionChange": {
        readonly "confirmDeletion"?: boolean;
        readonly "days": number;
    };
    "RoleChallenge": {
        readonly "challenge": string;
        readonly "epoch": number;
    };
    "RoleTicket": {
        readonly "epoch": number;
        readonly "ticket": string;
    };
    "Sealed": {
        readonly "data": string;
        readonly "key": string;
    };
    "ServiceRequest": {
        readonly "content": Messaging["Sealed"];
        readonly "id": string;
    };
    "ServiceResponse": {
        readonly "data": string;
    };
    "Services": {
        readonly "services": readonly (string)[];
    };
    "Settings": {
        readonly "notify"?: "all" | "mentions" | "none";
        readonly "read"?: number;
    };
    "Space": {
        readonly "archived"?: boolean;
        readonly "domain": string;
        readonly "epoch": number;
        readonly "expired": number;
        readonly "external": boolean;
        readonly "favorite"?: boolean;
        readonly "hiddenUntil"?: number;
        readonly "id": string;
        readonly "joinedSequence": number;
        readonly "joinedVersion": number;
        readonly "kind": "direct" | "group";
        readonly "members": number;
        readonly "mentioned": number;
        readonly "moderated": boolean;
        readonly "notify": "all" | "mentions" | "none";
        readonly "peer"?: string;
        readonly "peerGone"?: boolean;
        readonly "pinned"?: readonly (number)[] | null;
        readonly "read": number;
        readonly "retention"?: Messaging["Retention"];
        readonly "role": "participant" | "moderator";
        readonly "sequence": number;
        readonly "title"?: Messaging["Title"];
        readonly "unreachable"?: boolean;
        readonly "unread"?: Messaging["Unread"];
        readonly "updated": string;
        readonly "version": number;
    };
    "Spaces": {
        readonly "more": boolean;
        readonly "retentionDays"?: number;
        readonly "spaces": readonly (Messaging["Space"])[];
        readonly "whiteboards"?: boolean;
    };
    "Status": {
        readonly "silencedUntil"?: string;
        readonly "text"?: string;
    };
    "Title": {
        readonly "content": Messaging["Sealed"];
        readonly "sender": string;
    };
    "Unread": {
        readonly "followed"?: readonly (number)[];
        readonly "mentions": readonly (Messaging["UnreadMention"])[];
        readonly "threads": readonly (Messaging["UnreadThread"])[];
    };
    "UnreadMention": {
        readonly "sequence": number;
        readonly "thread": number;
    };
    "UnreadThread": {
        readonly "count": number;
        readonly "first": number;
        readonly "last": number;
        readonly "thread": number;
    };
    "Upload": {
        readonly "chunks": number;
        readonly "received": number;
    };
    "Webhook": {
        readonly "badCertificate"?: boolean;
        readonly "created": string;
        readonly "disabled": boolean;
        readonly "events"?: readonly (string)[] | null;
        readonly "id": string;
        readonly "lastError"?: string;
        readonly "lastStatus"?: number;
        readonly "queued": number;
        readonly "secret"?: string;
        readonly "space"?: string;
        readonly "url": string;
    };
    "Webhooks": {
        readonly "webhooks": readonly (Messaging["Webhook"])[];
    };
    "WhiteboardEntry": {
        readonly "content": Messaging["Sealed"];
        readonly "element": string;
        readonly "id": string;
        readonly "replaces"?: readonly (string)[] | null;
        readonly "sender"?: string;
    };
    "WhiteboardPage": {
        readonly "entries": readonly (Messaging["WhiteboardEntry"])[];
        readonly "more": boolean;
        readonly "needsInspection"?: boolean;
        readonly "noDownloads"?: boolean;
        readonly "noUploads"?: boolean;
        readonly "position": number;
    };
    "WhiteboardWrite": {
        readonly "entries": readonly (Messaging["WhiteboardEntry"])[];
        readonly "epoch": number;
        readonly "transient"?: boolean;
    };
    "XMPPContact": {
        readonly "blocked": boolean;
        readonly "requested"?: boolean;
        readonly "shared": boolean;
    };
    "XMPPGateway": {
        readonly "connected": boolean;
        readonly "domain"?: string;
        readonly "domains"?: readonly (string)[] | null;
        readonly "mailDomain"?: string;
    };
}
