
export{r as StartScreen}from"./startscreen-BypQL-NV.js";