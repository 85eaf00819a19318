
export{n as sendStoredChanges}from"./leases-CfCsEJYI.js";