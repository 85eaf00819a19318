
export{n as sendStoredChanges}from"./leases-CkECnaaj.js";