
export{n as sendStoredChanges}from"./leases-B_hdCAK6.js";