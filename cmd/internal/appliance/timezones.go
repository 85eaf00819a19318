package appliance

import _ "time/tzdata" // recurring meetings need time zones, and minimal containers have no zoneinfo
