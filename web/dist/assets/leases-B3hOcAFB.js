
export{n as sendStoredChanges}from"./leases-D7Mb4cVo.js";