
export{n as sendStoredChanges}from"./leases-HPNvEBro.js";