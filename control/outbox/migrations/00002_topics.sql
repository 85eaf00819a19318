-- +goose Up
ALTER TABLE webhook_event ADD COLUMN topic TEXT NOT NULL DEFAULT '';   -- such as a room; empty from 1.3.0
ALTER TABLE webhook_event ADD COLUMN deferred BIGINT NOT NULL DEFAULT 0; -- 1: in the backlog of its topic
ALTER TABLE webhook_event ADD COLUMN urgent BIGINT NOT NULL DEFAULT 0;   -- 1: goes before all others
CREATE INDEX webhook_event_urgent ON webhook_event (endpoint, due, id) WHERE urgent = 1;
CREATE INDEX webhook_event_prompt ON webhook_event (endpoint, due, id) WHERE deferred = 0;
CREATE INDEX webhook_event_deferred ON webhook_event (endpoint, topic, due, id) WHERE deferred = 1;
CREATE INDEX webhook_event_topic ON webhook_event (topic, endpoint, deferred);

-- +goose Down
DROP INDEX webhook_event_topic;
DROP INDEX webhook_event_deferred;
DROP INDEX webhook_event_prompt;
DROP INDEX webhook_event_urgent;
ALTER TABLE webhook_event DROP COLUMN urgent;
ALTER TABLE webhook_event DROP COLUMN deferred;
ALTER TABLE webhook_event DROP COLUMN topic;
