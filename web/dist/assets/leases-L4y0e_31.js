
export{n as sendStoredChanges}from"./leases-BnUpWHl6.js";