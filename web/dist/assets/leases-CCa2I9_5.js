
export{n as sendStoredChanges}from"./leases-CeNp2ufB.js";