
export{n as sendStoredChanges}from"./leases-lwOWr7c3.js";