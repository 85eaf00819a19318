-- +goose Up
-- The status list that token verifiers copy. A row outlives its account.
CREATE TABLE id_account_status (
  account      TEXT   NOT NULL PRIMARY KEY,
  number       BIGINT NOT NULL DEFAULT 0,    -- position in the list; 0: not listed
  organisation TEXT   NOT NULL,
  owner        TEXT   NOT NULL DEFAULT '',   -- of a bot
  state        TEXT   NOT NULL,              -- active, disabled, deleted, gone
  disabled     BIGINT NOT NULL DEFAULT 0,
  signed_out   BIGINT NOT NULL DEFAULT 0,
  kept_device  TEXT   NOT NULL DEFAULT '',
  roles        TEXT   NOT NULL DEFAULT '',   -- at the last change
  lost_roles   TEXT   NOT NULL DEFAULT '{}'  -- JSON: the time for each role
);
CREATE INDEX id_account_status_number ON id_account_status (number);
CREATE TABLE id_device_status (
  device TEXT    NOT NULL PRIMARY KEY,
  number BIGINT  NOT NULL,
  wiped  BOOLEAN NOT NULL,
  until  BIGINT  NOT NULL
);
CREATE INDEX id_device_status_number ON id_device_status (number);
CREATE INDEX id_device_status_until ON id_device_status (until);
CREATE TABLE id_former_bot ( -- deleted, or transferred to another owner
  owner TEXT NOT NULL,
  bot   TEXT NOT NULL,
  PRIMARY KEY (owner, bot)
);
CREATE TABLE id_removed_account ( -- for compliance officers
  id           TEXT NOT NULL PRIMARY KEY,
  organisation TEXT NOT NULL,
  email        TEXT NOT NULL,
  name         TEXT NOT NULL
);
CREATE INDEX id_removed_account_organisation ON id_removed_account (organisation, email);

-- Only the audit log knows the accounts that are already deleted.
INSERT INTO id_account_status (account, number, organisation, owner, state, disabled, roles)
SELECT account, row_number() OVER (ORDER BY account), organisation, owner, state, disabled, roles FROM (
  SELECT object AS account, max(organisation) AS organisation, '' AS owner, 'gone' AS state, max(at) AS disabled, '' AS roles FROM id_audit
    WHERE event IN ('account.delete', 'bot.delete') AND outcome = 'done' AND NOT EXISTS (SELECT 1 FROM id_account WHERE id = object) GROUP BY object
  UNION ALL
  SELECT a.id, a.organisation, coalesce(b.owner, ''), CASE WHEN u.status = 'removed' THEN 'deleted' ELSE 'disabled' END, a.seen, a.roles
    FROM id_account a LEFT JOIN id_bot b ON b.account = a.id LEFT JOIN id_account o ON o.id = b.owner LEFT JOIN id_directory_user u ON u.account = a.id
    WHERE a.state <> 'active' OR (b.account IS NOT NULL AND coalesce(o.state, '') <> 'active')
) AS leavers;
INSERT INTO id_counter (name, last) SELECT 'status', count(*) FROM id_account_status;
INSERT INTO id_counter (name, last) SELECT 'status checksum', coalesce(sum(number), 0) FROM id_account_status;
INSERT INTO id_former_bot (owner, bot) SELECT DISTINCT actor, object FROM id_audit
  WHERE event = 'bot.create' AND outcome = 'done' AND actor <> 'operator' AND NOT EXISTS (SELECT 1 FROM id_account WHERE id = object);
INSERT INTO id_removed_account (id, organisation, email, name) SELECT w.account, max(w.organisation), max(w.email), '' FROM id_wipe w
  WHERE w.email NOT LIKE '%@removed.invalid' AND NOT EXISTS (SELECT 1 FROM id_account a WHERE a.id = w.account AND a.email NOT LIKE '%@removed.invalid') GROUP BY w.account;

-- +goose Down
DELETE FROM id_counter WHERE name IN ('status', 'status checksum');
DROP TABLE id_removed_account;
DROP TABLE id_former_bot;
DROP TABLE id_device_status;
DROP TABLE id_account_status;
