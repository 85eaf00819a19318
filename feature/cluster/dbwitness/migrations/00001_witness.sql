-- +goose Up
CREATE TABLE witness_node (
  node           TEXT    PRIMARY KEY,
  address        TEXT    NOT NULL, -- of its links
  peers          BIGINT  NOT NULL, -- nodes to which it is connected
  hosts_database BOOLEAN NOT NULL,
  server         TEXT    NOT NULL, -- start time of the primary that it wrote to
  updated        BIGINT  NOT NULL  -- microseconds since 1970, by the database's clock
);

CREATE TABLE witness_term (
  term   TEXT PRIMARY KEY,
  owner  TEXT NOT NULL,
  winner TEXT,         -- NULL: undecided
  stamp  TEXT NOT NULL -- start time of the primary, and ID of the transaction that wrote the row
);

CREATE TABLE witness_request (
  sender    TEXT   NOT NULL,
  recipient TEXT   NOT NULL,
  request   TEXT   NOT NULL,
  answer    TEXT   NOT NULL, -- empty: none yet
  created   BIGINT NOT NULL,
  PRIMARY KEY (sender, recipient, request)
);

-- +goose Down
DROP TABLE witness_request;
DROP TABLE witness_term;
DROP TABLE witness_node;
