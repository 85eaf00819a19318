
export{n as sendStoredChanges}from"./leases-Cx6JoIU7.js";