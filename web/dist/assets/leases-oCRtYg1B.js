
export{n as sendStoredChanges}from"./leases-C3-S8zsF.js";