-- +goose Up
CREATE TABLE id_flow (
  digest       TEXT   NOT NULL PRIMARY KEY, -- keyed hash of the flow ID
  number       BIGINT NOT NULL,             -- order of creation
  kind         TEXT   NOT NULL,
  thumbprint   TEXT   NOT NULL,             -- of the device key; empty: not bound
  organisation TEXT   NOT NULL,             -- empty until known
  account      TEXT   NOT NULL,             -- empty until known
  device_name  TEXT   NOT NULL,
  state        TEXT   NOT NULL,             -- encrypted JSON
  expires      BIGINT NOT NULL
);
CREATE INDEX id_flow_account ON id_flow (account, number);
CREATE INDEX id_flow_expires ON id_flow (expires);

-- +goose Down
DROP TABLE id_flow;
