
export{r as StartScreen}from"./startscreen-f-McE95p.js";