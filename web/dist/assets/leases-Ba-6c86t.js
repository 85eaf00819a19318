
export{n as sendStoredChanges}from"./leases-CZD96PXR.js";