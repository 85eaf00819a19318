function e(e,t,n){t in e||Object.defineProperty(e,t,{value:n,configurable:!0,writable:!0})}e(Promise,`withResolvers`,()=>{let e={};return Object.assign(e,{promise:new Promise((t,n)=>Object.assign(e,{resolve:t,reject:n}))})}),e(ArrayBuffer.prototype,`transferToFixedLength`,function(e){return this.slice(0,e)}),import(
/* @vite-ignore */
`/assets/pdf.worker.min-B5Yc7dP4.mjs`).catch(reportError);