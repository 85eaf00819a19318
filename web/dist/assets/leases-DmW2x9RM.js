
export{n as sendStoredChanges}from"./leases-Cl-iPpfP.js";