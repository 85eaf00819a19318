
export{r as StartScreen}from"./startscreen-BA-3b-uP.js";