
export{n as sendStoredChanges}from"./leases-DurJ_t3F.js";