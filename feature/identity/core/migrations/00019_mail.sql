-- +goose Up
CREATE TABLE id_smtp_settings (
  organisation TEXT NOT NULL PRIMARY KEY REFERENCES id_organisation (domain) ON DELETE CASCADE,
  settings     TEXT NOT NULL -- encrypted JSON
);
CREATE TABLE id_smtp_status (
  organisation  TEXT   NOT NULL PRIMARY KEY REFERENCES id_organisation (domain) ON DELETE CASCADE,
  last_sent     BIGINT NOT NULL, -- 0: never
  failing_since BIGINT NOT NULL, -- 0: not failing
  failure       TEXT   NOT NULL
);
CREATE TABLE id_smtp_queue (
  id           TEXT   NOT NULL PRIMARY KEY,
  organisation TEXT   NOT NULL REFERENCES id_organisation (domain) ON DELETE CASCADE,
  account      TEXT   REFERENCES id_account (id) ON DELETE CASCADE, -- the invitee of a meeting
  code         TEXT   REFERENCES id_code (id) ON DELETE CASCADE,    -- the code in the link
  created      BIGINT NOT NULL,
  due          BIGINT NOT NULL,
  leased_until BIGINT NOT NULL,
  attempts     BIGINT NOT NULL,
  message      TEXT   NOT NULL -- encrypted JSON
);
CREATE INDEX id_smtp_queue_due ON id_smtp_queue (organisation, due);
CREATE INDEX id_smtp_queue_account ON id_smtp_queue (account);
CREATE INDEX id_smtp_queue_code ON id_smtp_queue (code);
CREATE TABLE id_smtp_limit (
  name    TEXT   NOT NULL PRIMARY KEY, -- keyed hash
  used    BIGINT NOT NULL,
  expires BIGINT NOT NULL
);
CREATE TABLE id_smtp_alerts (
  organisation TEXT NOT NULL PRIMARY KEY REFERENCES id_organisation (domain) ON DELETE CASCADE,
  tracker      TEXT NOT NULL -- JSON
);

-- +goose Down
DROP TABLE id_smtp_alerts;
DROP TABLE id_smtp_limit;
DROP TABLE id_smtp_queue;
DROP TABLE id_smtp_status;
DROP TABLE id_smtp_settings;
