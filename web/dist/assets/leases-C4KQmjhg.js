
export{n as sendStoredChanges}from"./leases-DoM3nUll.js";