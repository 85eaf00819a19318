
export{n as sendStoredChanges}from"./leases-DC6SHqgf.js";