-- +goose Up
CREATE TABLE id_provider (
  id           TEXT   NOT NULL PRIMARY KEY,
  organisation TEXT   NOT NULL REFERENCES id_organisation (domain),
  issuer       TEXT   NOT NULL, -- OIDC issuer or SAML entity ID
  revision     BIGINT NOT NULL,
  settings     TEXT   NOT NULL, -- JSON
  secret       TEXT   NOT NULL, -- encrypted OIDC client secret or SAML private key
  certificate  TEXT   NOT NULL, -- of the SAML key, in base64
  UNIQUE (issuer, organisation)
);
CREATE TABLE id_provider_domain ( -- of enabled providers
  organisation TEXT NOT NULL,
  domain       TEXT NOT NULL,
  provider     TEXT NOT NULL REFERENCES id_provider (id) ON DELETE CASCADE,
  PRIMARY KEY (organisation, domain)
);
CREATE TABLE id_link ( -- outlives its provider, which can be created again
  organisation TEXT   NOT NULL,
  issuer       TEXT   NOT NULL,
  subject      TEXT   NOT NULL,
  account      TEXT   NOT NULL REFERENCES id_account (id) ON DELETE CASCADE,
  created      BIGINT NOT NULL,
  PRIMARY KEY (organisation, issuer, subject),
  UNIQUE (account, issuer)
);
CREATE TABLE id_flow_part ( -- of a response that exceeds one request
  flow   TEXT   NOT NULL REFERENCES id_flow (digest) ON DELETE CASCADE,
  part   BIGINT NOT NULL,
  number BIGINT NOT NULL, -- order of creation
  data   TEXT   NOT NULL, -- encrypted
  PRIMARY KEY (flow, part)
);

-- +goose Down
DROP TABLE id_flow_part;
DROP TABLE id_link;
DROP TABLE id_provider_domain;
DROP TABLE id_provider;
