
export{n as sendStoredChanges}from"./leases-y5UCP9xa.js";