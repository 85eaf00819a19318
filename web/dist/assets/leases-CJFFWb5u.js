
export{n as sendStoredChanges}from"./leases-CNF9riFx.js";