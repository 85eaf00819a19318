
export{n as sendStoredChanges}from"./leases-BRpZXnSN.js";