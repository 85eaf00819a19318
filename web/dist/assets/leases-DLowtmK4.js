
export{n as sendStoredChanges}from"./leases-PTqokpX3.js";