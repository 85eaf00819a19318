
export{r as StartScreen}from"./startscreen-BxKdi1Ac.js";