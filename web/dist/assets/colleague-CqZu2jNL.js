
async function e(e,t){let n=t.trim().toLowerCase();return n?(await e.do.findPeople(n)).find(e=>e.email.toLowerCase()===n&&!e.domain):void 0}export{e as t};