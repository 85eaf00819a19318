
export{n as sendStoredChanges}from"./leases-mSwU6zoy.js";