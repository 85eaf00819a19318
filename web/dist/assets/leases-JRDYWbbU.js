
export{n as sendStoredChanges}from"./leases-DIcQloHp.js";