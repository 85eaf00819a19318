
export{n as sendStoredChanges}from"./leases-C6ABINdq.js";