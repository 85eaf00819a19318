
export{n as sendStoredChanges}from"./leases-B9IxNXA8.js";