
export{n as sendStoredChanges}from"./leases-DdgiJGyf.js";