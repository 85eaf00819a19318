-- +goose Up
CREATE INDEX sip_cdrs_room ON sip_cdrs (room, started_at, id);
CREATE INDEX sip_cdrs_route ON sip_cdrs (direction, trunk, started_at, id);
CREATE INDEX sip_cdrs_caller ON sip_cdrs (caller, direction, trunk, started_at, id);
CREATE INDEX sip_cdrs_callee ON sip_cdrs (callee, direction, trunk, started_at, id);

-- +goose Down
DROP INDEX sip_cdrs_callee;
DROP INDEX sip_cdrs_caller;
DROP INDEX sip_cdrs_route;
DROP INDEX sip_cdrs_room;
