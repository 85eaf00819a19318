
export{n as sendStoredChanges}from"./leases-DrihgzqO.js";