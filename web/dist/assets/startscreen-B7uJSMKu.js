
export{r as StartScreen}from"./startscreen-86MMH-UM.js";