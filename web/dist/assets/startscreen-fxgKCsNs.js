
export{r as StartScreen}from"./startscreen-CzpkyccY.js";