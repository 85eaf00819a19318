
export{r as StartScreen}from"./startscreen-bObcrkaR.js";